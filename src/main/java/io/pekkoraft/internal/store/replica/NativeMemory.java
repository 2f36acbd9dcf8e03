package io.pekkoraft.internal.store.replica;

import com.sun.management.HotSpotDiagnosticMXBean;
import com.sun.management.OperatingSystemMXBean;
import com.sun.management.VMOption;
import java.lang.management.ManagementFactory;
import java.util.Locale;
import java.util.Optional;

/**
 * Decides how much memory RocksDB gets outside the heap. A share of the heap alone may not fit:
 * with a heap of 75 %, a container of 2 GiB leaves 512 MiB, of which the JVM needs most.
 *
 * @param limit the bytes of the container, or else of the machine
 * @param heap the largest size of the heap, in bytes
 */
record NativeMemory(long limit, long heap) {
  private static final long MIB = 1 << 20;
  private static final long MIN_BYTES = 16 * MIB;

  /** For classes, compiled code, stacks and network buffers. */
  private static final long JVM_BYTES = 320 * MIB;

  /** The tables of the garbage collector take about the heap divided by this number. */
  private static final int COLLECTOR_DIVISOR = 20;

  /** Compactions and the freed memory that malloc keeps can take as much as the caches. */
  private static final int OVERHEAD_FACTOR = 2;

  /** Without a limit if the JVM does not tell it. */
  static NativeMemory ofThisProcess() {
    var limit = Long.MAX_VALUE;
    var heap = Runtime.getRuntime().maxMemory();
    try {
      limit = ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getTotalMemorySize();
      var jvm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
      // With some collectors, maxMemory() leaves a survivor space out.
      heap = Long.parseLong(jvm.getVMOption("MaxHeapSize").getValue());
      var maxRam = jvm.getVMOption("MaxRAM");
      if (maxRam.getOrigin() != VMOption.Origin.DEFAULT
          && maxRam.getOrigin() != VMOption.Origin.ERGONOMIC) {
        limit = Math.min(limit, Long.parseLong(maxRam.getValue()));
      }
    } catch (RuntimeException | LinkageError | InternalError e) {
      // It is not HotSpot, lacks the module jdk.management, or can't read its cgroup.
    }
    return new NativeMemory(limit, heap);
  }

  /**
   * @param budget the bytes of {@code pekko-raft.memory-budget}
   * @param isAuto false if the operator has chosen the budget, which is then not reduced
   */
  long bytesFor(long budget, boolean isAuto) {
    var fitting = (limit - neededWith(0)) / OVERHEAD_FACTOR;
    return Math.max(MIN_BYTES, isAuto ? Math.min(budget, fitting) : budget);
  }

  private long neededWith(long bytes) {
    return heap + heap / COLLECTOR_DIVISOR + JVM_BYTES + OVERHEAD_FACTOR * bytes;
  }

  /** What to change if the process does not fit its limit when RocksDB gets so many bytes. */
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
