// The daemons of a test mostly wait for their timers, so four flocks fit on two cores. './test --long' judges times, and runs one at a time.
[assembly: Xunit.v3.Parallelization(MaxThreads = 4)]
