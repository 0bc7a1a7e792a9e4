package main

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"time"

	"positivity-exchange/cmd/internal/load/stress"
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
		{"router join CPU", func(r *stress.Result) float64 { return r.JoinOtherCPUSeconds }},
		{"join CPU s", func(r *stress.Result) float64 { return r.JoinCPUSeconds }},
	}
}

// addRatios adds px's results divided by those of each other target in the same repetition.
func (f *metrics) addRatios(prefix string, results map[string]*stress.Result) {
	for _, other := range slices.Sorted(maps.Keys(results)) {
		for _, col := range columns() {
			if theirs := col.of(results[other]); other != "px" && theirs != 0 {
				f.add(fmt.Sprintf("%spx / %-10s %s", prefix, other, col.name), col.of(results["px"])/theirs)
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
	fmt.Fprintf(w, "\n%s\n%4s %-9s", profile, "run", "target")
	for _, f := range columns() {
		fmt.Fprintf(w, " %15s", f.name)
	}
	fmt.Fprintf(w, " %12s %21s %11s\n", "server cores", "generator us/delivery", "other cores")
}

func printRow(w io.Writer, turn int, target string, result *stress.Result) {
	fmt.Fprintf(w, "%4d %-9s", turn, target)
	for _, f := range columns() {
		fmt.Fprintf(w, " %15.4g", f.of(result))
	}
	fmt.Fprintf(w, " %12.2f %21.3f %11.2f\n", result.CPUCores, result.OwnCPU, result.Strangers)
}

// metrics holds a scenario's metrics in the order in which they were first added.
type metrics []metric

// metric is one metric, with a value for each repetition of the measurement.
type metric struct {
	name   string
	values []float64
}

func (f *metrics) add(name string, value float64) {
	i := slices.IndexFunc(*f, func(x metric) bool { return x.name == name })
	if i < 0 {
		i = len(*f)
		*f = append(*f, metric{name: name})
	}
	(*f)[i].values = append((*f)[i].values, value)
}

// median returns the median of a metric's values, or 0 if it has none.
func (f *metrics) median(name string) float64 {
	for _, x := range *f {
		if x.name == name {
			_, middle, _ := minMedianMax(slices.Clone(x.values))
			return middle
		}
	}
	return 0
}

func (f *metrics) print() {
	for _, x := range *f {
		low, middle, high := minMedianMax(slices.Clone(x.values))
		fmt.Printf("%-66s median %10.4g   min %10.4g   max %10.4g  ", x.name, middle, low, high)
		for _, v := range x.values {
			fmt.Printf(" %.4g", v)
		}
		fmt.Println()
	}
}

func ms(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }
