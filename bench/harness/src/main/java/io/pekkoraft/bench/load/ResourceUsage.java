package io.pekkoraft.bench.load;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;

/**
 * The CPU time, context switches and disk syncs of processes, as Linux counts them in {@code
 * /proc}.
 *
 * @param wallNanos a point in time; in a result of {@link #minus}, a duration
 * @param cpuNanos the CPU time of all processes, in steps of 10 ms
 * @param compilerNanos the part of it that the JVMs' compilers took
 * @param contextSwitches those of all threads that still run, voluntary or not
 * @param diskSyncs the flushes of all disks of this machine, also those that other processes have
 *     caused
 */
public record ResourceUsage(
    long wallNanos, long cpuNanos, long compilerNanos, long contextSwitches, long diskSyncs) {
  private static final long CLOCK_TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /** The column of {@code /proc/diskstats} with the number of completed flushes. */
  private static final int FLUSHES = 18;

  public static ResourceUsage of(Collection<Long> pids) {
    return new ResourceUsage(
        System.nanoTime(),
        pids.stream().mapToLong(pid -> cpuNanos(Path.of("/proc/" + pid))).sum(),
        pids.stream().mapToLong(ResourceUsage::compilerNanos).sum(),
        pids.stream().mapToLong(ResourceUsage::contextSwitches).sum(),
        allDiskSyncs());
  }

  public ResourceUsage minus(ResourceUsage earlier) {
    return new ResourceUsage(
        wallNanos - earlier.wallNanos,
        cpuNanos - earlier.cpuNanos,
        compilerNanos - earlier.compilerNanos,
        contextSwitches - earlier.contextSwitches,
        diskSyncs - earlier.diskSyncs);
  }

  /**
   * @param task the directory of a process or a thread in {@code /proc}
   */
  private static long cpuNanos(Path task) {
    return lines(task.resolve("stat")).stream()
        .mapToLong(line -> {
          // The name of the process, in parentheses, may contain spaces.
          var fields = line.substring(line.lastIndexOf(')') + 2).split(" ");
          return (Long.parseLong(fields[11]) + Long.parseLong(fields[12])) * CLOCK_TICK_NANOS;
        })
        .sum();
  }

  private static long compilerNanos(long pid) {
    return sumOfThreads(pid, thread -> isCompiler(thread) ? cpuNanos(thread) : 0);
  }

  private static boolean isCompiler(Path thread) {
    return lines(thread.resolve("comm")).stream().anyMatch(name -> name.matches("C[12] Comp.*"));
  }

  private static long contextSwitches(long pid) {
    return sumOfThreads(pid, ResourceUsage::contextSwitches);
  }

  private static long contextSwitches(Path thread) {
    return lines(thread.resolve("status")).stream()
        .filter(line -> line.contains("voluntary_ctxt_switches:"))
        .mapToLong(line -> Long.parseLong(line.substring(line.indexOf(':') + 1).trim()))
        .sum();
  }

  private static long sumOfThreads(long pid, ToLongFunction<Path> value) {
    try (var threads = Files.list(Path.of("/proc/" + pid + "/task"))) {
      return threads.mapToLong(value).sum();
    } catch (NoSuchFileException ended) {
      return 0; // PostgreSQL's workers come and go.
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static long allDiskSyncs() {
    return lines(Path.of("/proc/diskstats")).stream()
        .map(line -> line.trim().split("\\s+"))
        .filter(fields -> fields.length > FLUSHES && isDisk(fields[2]))
        .mapToLong(fields -> Long.parseLong(fields[FLUSHES]))
        .sum();
  }

  /** Excludes partitions, and devices that only map to others. */
  private static boolean isDisk(String name) {
    return Files.exists(Path.of("/sys/block/" + name + "/device"));
  }

  /** The lines of a file; none if the process or thread has ended. */
  private static List<String> lines(Path file) {
    try {
      return Files.readAllLines(file);
    } catch (NoSuchFileException e) {
      return List.of();
    } catch (IOException e) {
      if ("No such process".equals(e.getMessage())) {
        return List.of();
      }
      throw new UncheckedIOException(e);
    }
  }
}
