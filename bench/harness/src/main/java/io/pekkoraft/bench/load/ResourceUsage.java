package io.pekkoraft.bench.load;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * The CPU time and disk syncs of processes, as Linux counts them in {@code /proc}.
 *
 * @param wallNanos a point in time; in a result of {@link #minus}, a duration
 * @param cpuNanos the CPU time of all processes, in steps of 10 ms
 * @param compilerNanos the part of it that the JVMs' compilers took
 * @param diskSyncs the flushes of all disks of this machine, also those that other processes have
 *     caused
 */
public record ResourceUsage(long wallNanos, long cpuNanos, long compilerNanos, long diskSyncs) {
  private static final long CLOCK_TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /** The column of {@code /proc/diskstats} with the number of completed flushes. */
  private static final int FLUSHES = 18;

  public static ResourceUsage of(Collection<Long> pids) {
    return new ResourceUsage(
        System.nanoTime(),
        pids.stream().mapToLong(pid -> cpuNanos(Path.of("/proc/" + pid))).sum(),
        pids.stream().mapToLong(ResourceUsage::compilerNanos).sum(),
        allDiskSyncs());
  }

  public ResourceUsage minus(ResourceUsage earlier) {
    return new ResourceUsage(
        wallNanos - earlier.wallNanos,
        cpuNanos - earlier.cpuNanos,
        compilerNanos - earlier.compilerNanos,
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
    return threads(pid).stream()
        .filter(ResourceUsage::isCompiler)
        .mapToLong(ResourceUsage::cpuNanos)
        .sum();
  }

  private static boolean isCompiler(Path thread) {
    return lines(thread.resolve("comm")).stream().anyMatch(name -> name.matches("C[12] Comp.*"));
  }

  /** How often each thread of the processes has been given a processor. */
  public static Map<Path, Long> threadSwitches(Collection<Long> pids) {
    var switches = new HashMap<Path, Long>();
    for (var pid : pids) {
      for (var thread : threads(pid)) {
        for (var line : lines(thread.resolve("schedstat"))) {
          switches.put(thread, Long.valueOf(line.split(" ")[2]));
        }
      }
    }
    return switches;
  }

  /** The system calls of the families read and write, which includes Java's TCP sockets. */
  public static long readsAndWrites(Collection<Long> pids) {
    return pids.stream()
        .flatMap(pid -> lines(Path.of("/proc/" + pid + "/io")).stream())
        .filter(line -> line.startsWith("sysc"))
        .mapToLong(line -> Long.parseLong(line.split(" ")[1]))
        .sum();
  }

  private static List<Path> threads(long pid) {
    try (var threads = Files.list(Path.of("/proc/" + pid + "/task"))) {
      return threads.toList();
    } catch (NoSuchFileException ended) {
      return List.of(); // PostgreSQL's workers come and go.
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
