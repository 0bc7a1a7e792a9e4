version: "2"
linters:
  default: none
  enable: [errcheck, govet, nolintlint, staticcheck, unused]
  settings:
    errcheck:
      # Clean-up and output to the user's terminal, where the caller can do nothing about an error.
      exclude-functions:
        - fmt.Fprint
        - fmt.Fprintf
        - fmt.Fprintln
        - os.Remove
        - os.RemoveAll
        - os.Setenv
        - os.Unsetenv
        - (*os.Process).Kill
        - (*os.Process).Signal
    nolintlint:
      require-explanation: true
      require-specific: true
    staticcheck:
      # The defaults of the staticcheck command, which has no QF (quick fix) checks.
      checks: [all, -QF*, -ST1000, -ST1003, -ST1016, -ST1020, -ST1021, -ST1022, -ST1023]
  exclusions:
    rules:
      # Code that needs the result of Close, as after writing a file, checks it. Setting a deadline fails only on a
      # closed connection, which the next read or write reports.
      - linters: [errcheck]
        text: '(Close|CloseNow|Set(Read|Write)?Deadline)` is not checked'
      # Receiving from a channel of errors only to wait for a goroutine.
      - linters: [errcheck]
        source: '(^|[\s;])<-[\w.]+[:\s]*}?\)?$'
      # Tests drive peers and processes in the background, and assert on the effect.
      - linters: [errcheck]
        path: _test\.go
        text: '(Copy|Write|WriteString|WriteEvent|WriteCommand|Wait|Run)` is not checked'
issues:
  max-issues-per-linter: 0
  max-same-issues: 0
