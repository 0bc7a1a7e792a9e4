package main

import (
	"fmt"
	"io"
	"maps"
	"slices"

	"positivity-exchange/cmd/internal/stress"
)

// column is a column of the report.
type column struct {
	name string
	of   func(*stress.Result) float64
}

func columns() []column {
	return []column{
		{"CPU us/delivery", func(r *stress.Result) float64 { return r.CPU }},
		{"writes/delivery", func(r *stress.Result) float64 { return r.Writes }},
		{"deliveries/s", func(r *stress.Result) float64 { return r.PerSecond }},
		{"p50 us", func(r *stress.Result) float64 { return float64(r.Latency.P50) }},
		{"p99 us", func(r *stress.Result) float64 { return float64(r.Latency.P99) }},
		{"KiB/session", func(r *stress.Result) float64 { return r.PerHead / 1024 }},
		{"router join s", func(r *stress.Result) float64 { return r.JoinOtherCPUSeconds }},
		{"join CPU s", func(r *stress.Result) float64 { return r.JoinCPUSeconds }},
	}
}

// addRatios adds px's results divided by those of each other target in the same turn.
func (f *findings) addRatios(results map[string]*stress.Result) {
	for _, other := range slices.Sorted(maps.Keys(results)) {
		for _, col := range columns() {
			if theirs := col.of(results[other]); other != "px" && theirs != 0 {
				f.add(fmt.Sprintf("px / %-8s %s", other, col.name), col.of(results["px"])/theirs)
			}
		}
	}
}

func minMedianMax(list []float64) (low, middle, high float64) {
	slices.Sort(list)
	n := len(list)
	return list[0], (list[(n-1)/2] + list[n/2]) / 2, list[n-1]
}

func printHead(w io.Writer, profile string) {
	fmt.Fprintf(w, "\n%s\n%4s %-8s", profile, "turn", "target")
	for _, f := range columns() {
		fmt.Fprintf(w, " %15s", f.name)
	}
	fmt.Fprintf(w, " %7s %7s %9s\n", "cores", "own us", "strangers")
}

func printRow(w io.Writer, turn int, target string, result *stress.Result) {
	fmt.Fprintf(w, "%4d %-8s", turn, target)
	for _, f := range columns() {
		fmt.Fprintf(w, " %15.4g", f.of(result))
	}
	fmt.Fprintf(w, " %7.2f %7.3f %9.2f\n", result.CPUCores, result.OwnCPU, result.Strangers)
}
