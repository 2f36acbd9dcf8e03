package io.pekkoraft.bench.application;

import com.sun.management.ThreadMXBean;
import java.io.File;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/** What the threads of this JVM have used so far, by their ids. */
record ThreadUsage(Map<String, Used> threads) {
  static final String COMPILERS = "compilers";
  static final String ROCKSDB = "flushes and compactions";

  /** The groups of the threads that Java does not list, by the beginning of their names. */
  private static final Map<String, String> NATIVE =
      Map.of(
          "C1 Comp",
          COMPILERS,
          "C2 Comp",
          COMPILERS,
          "GC Thread",
          "garbage collection",
          "G1 ",
          "garbage collection",
          "VM Thread",
          "garbage collection",
          "rocksdb",
          ROCKSDB);

  record Used(String group, long nanos, long allocatedBytes) {
    /** The processor time, if these threads belong to the library or to RocksDB; else 0. */
    long ownNanos() {
      return group.matches(".*raft.*|journal-writer|" + ROCKSDB) ? nanos : 0;
    }
  }

  static ThreadUsage now() {
    var threads = new HashMap<String, Used>();
    var java = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    for (var thread : java.getThreadInfo(java.getAllThreadIds())) {
      if (thread != null) {
        var id = thread.getThreadId();
        var group = thread.getThreadName().replaceAll("^bank-|-bank|[-#]?\\d+", "");
        threads.put(
            "java " + id,
            new Used(group, java.getThreadCpuTime(id), java.getThreadAllocatedBytes(id)));
      }
    }
    for (var task : new File("/proc/self/task").listFiles()) {
      try {
        var name = Files.readString(task.toPath().resolve("comm"));
        var nanos =
            Long.parseLong(Files.readString(task.toPath().resolve("schedstat")).split(" ")[0]);
        NATIVE.forEach((prefix, group) -> {
          if (name.startsWith(prefix)) {
            threads.put(task.getName(), new Used(group, nanos, 0));
          }
        });
      } catch (IOException ended) {
        // Its time counts as that of no group.
      }
    }
    return new ThreadUsage(threads);
  }

  /** The use since an earlier time, by group. It lacks the threads that have ended. */
  Map<String, Used> since(ThreadUsage earlier) {
    var groups = new TreeMap<String, Used>();
    threads.forEach((id, now) -> {
      var before = earlier.threads.getOrDefault(id, new Used(now.group, 0, 0));
      var sum = groups.getOrDefault(now.group, new Used(now.group, 0, 0));
      groups.put(
          now.group,
          new Used(
              now.group,
              sum.nanos + Math.max(0, now.nanos - before.nanos),
              sum.allocatedBytes + Math.max(0, now.allocatedBytes - before.allocatedBytes)));
    });
    return groups;
  }
}
