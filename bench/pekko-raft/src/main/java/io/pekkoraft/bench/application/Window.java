package io.pekkoraft.bench.application;

import java.util.List;
import java.util.Map;

/**
 * One measurement. Costs are totals of all processes, divided by the successful commands, or by the
 * events of a rebuild.
 *
 * @param delayMillis the median time from an event's write to a running projection; else 0
 * @param threadMicros the parts of {@code cpuMicros}, by the group of threads
 * @param compilers the processor time of the JIT compilers, in percent of one core
 * @param others the same for all other processes, and the time that a hypervisor took
 * @param packets TCP segments of the whole machine, including pure acknowledgements
 * @param syncs disk flushes of the whole machine
 * @param messages between the nodes, by their kind; empty unless {@link MessageCounts} is in use
 * @param failures by the name of their class
 * @param heapMib of the node that uses most at the end, including garbage
 * @param commands the successful ones
 */
record Window(
    String system,
    Case measured,
    long commands,
    double seconds,
    double perSecond,
    double p50Millis,
    double p99Millis,
    double longestMillis,
    double delayMillis,
    double cpuMicros,
    Map<String, Double> threadMicros,
    double compilers,
    double others,
    double packets,
    double syncs,
    Map<String, Double> messages,
    double allocatedKib,
    Map<String, Long> failures,
    long elections,
    long heapMib,
    List<NodeCost> nodes) {

  /**
   * What one node has used in the whole window.
   *
   * @param ownNanos the processor time in the threads of the library and of RocksDB
   * @param writtenBytes see {@link FileWrites}
   */
  record NodeCost(long ownNanos, long writtenBytes) {}
}
