package io.pekkoraft.internal.store.replica;

import com.sun.management.HotSpotDiagnosticMXBean;
import com.sun.management.OperatingSystemMXBean;
import com.sun.management.VMOption;
import java.lang.management.ManagementFactory;
import java.util.Locale;
import java.util.Optional;

/**
 * Decides how much native (off-heap) memory RocksDB may use, and warns if the process may not fit
 * in its memory limit.
 *
 * <p>A budget that is derived from the heap size alone may be too large. For example, if the heap
 * takes 75% of a 2 GiB container, only 512 MiB remain, and the JVM itself needs most of that.
 *
 * @param limit the memory limit of the container, or the memory of the machine if there is no such
 *     limit, in bytes. An explicit {@code -XX:MaxRAM} option takes precedence if it is lower
 * @param heap the maximum heap size, in bytes
 */
record NativeMemory(long limit, long heap) {
  private static final long MIB = 1 << 20;
  private static final long MIN_BYTES = 16 * MIB;

  /**
   * The estimated memory that the JVM needs outside the heap for classes, compiled code, thread
   * stacks and network buffers.
   */
  private static final long JVM_BYTES = 320 * MIB;

  /**
   * The divisor for estimating the native memory of the garbage collector, whose data structures
   * use about 1/20 of the heap size.
   */
  private static final int COLLECTOR_DIVISOR = 20;

  /**
   * The ratio of RocksDB's estimated total memory to its configured memory. Compactions, and freed
   * memory that malloc does not return, can use as much memory as the caches themselves.
   */
  private static final int OVERHEAD_FACTOR = 2;

  /**
   * Returns the memory limit and the heap size of this process. If the JVM does not report a limit,
   * the limit is {@code Long.MAX_VALUE}.
   */
  static NativeMemory ofThisProcess() {
    var limit = Long.MAX_VALUE;
    var heap = Runtime.getRuntime().maxMemory();
    try {
      limit = ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getTotalMemorySize();
      var jvm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
      // Prefer the JVM option, because with some collectors maxMemory() excludes a survivor space.
      heap = Long.parseLong(jvm.getVMOption("MaxHeapSize").getValue());
      var maxRam = jvm.getVMOption("MaxRAM");
      if (maxRam.getOrigin() != VMOption.Origin.DEFAULT
          && maxRam.getOrigin() != VMOption.Origin.ERGONOMIC) {
        limit = Math.min(limit, Long.parseLong(maxRam.getValue()));
      }
    } catch (RuntimeException | LinkageError | InternalError e) {
      // Keep the values found so far. The JVM is not HotSpot, does not have the jdk.management
      // module, or cannot read its cgroup.
    }
    return new NativeMemory(limit, heap);
  }

  /**
   * Returns the number of bytes that RocksDB may use for its caches and write buffers, which is at
   * least 16 MiB.
   *
   * @param budget the value of {@code pekko-raft.memory-budget}, in bytes
   * @param isAuto true if the budget was computed automatically, in which case it may be reduced to
   *     fit the memory limit. A budget that the operator has set is not reduced
   */
  long bytesFor(long budget, boolean isAuto) {
    var fitting = (limit - neededWith(0)) / OVERHEAD_FACTOR;
    return Math.max(MIN_BYTES, isAuto ? Math.min(budget, fitting) : budget);
  }

  private long neededWith(long bytes) {
    return heap + heap / COLLECTOR_DIVISOR + JVM_BYTES + OVERHEAD_FACTOR * bytes;
  }

  /**
   * Returns a warning that tells the operator what to change if the process is estimated to exceed
   * its memory limit when RocksDB is given {@code bytes} bytes. Returns empty otherwise.
   */
  Optional<String> warning(long bytes) {
    var missing = neededWith(bytes) - limit;
    if (missing <= 0) {
      return Optional.empty();
    }
    var text =
        String.format(
            Locale.ROOT,
            "This process may be killed for lack of memory: its limit of %d MiB is too low for a"
                + " heap of %d MiB, the JVM, and %d MiB for the event store. Raise the limit to %d"
                + " MiB",
            limit / MIB,
            heap / MIB,
            bytes / MIB,
            neededWith(bytes) / MIB + 1);
    if (missing < heap / 4 * 3) {
      text += ", or lower the heap with -Xmx" + (heap - missing) / MIB + "m";
    }
    return Optional.of(text + (bytes > MIN_BYTES ? ", or lower pekko-raft.memory-budget." : "."));
  }
}
