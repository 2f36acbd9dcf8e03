package io.pekkoraft.bench.application;

import java.util.Map;

/**
 * One measurement. Costs are totals of all processes, divided by the successful commands.
 *
 * @param warm whether a warm-up came before it
 * @param compilers the processor time of the JIT compilers, in percent of one core
 * @param others the same for all other processes, and the time that a hypervisor took
 * @param packets TCP segments of the whole machine, including pure acknowledgements
 * @param syncs disk flushes of the whole machine
 * @param failures by the name of their class
 * @param heapMib of the node that uses most at the end, including garbage
 */
record Window(
    String system,
    Case measured,
    boolean warm,
    double perSecond,
    double p50Millis,
    double p99Millis,
    double cpuMicros,
    double compilers,
    double others,
    double packets,
    double syncs,
    double allocatedKib,
    Map<String, Long> failures,
    long elections,
    long heapMib) {}
