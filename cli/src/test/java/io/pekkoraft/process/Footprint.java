package io.pekkoraft.process;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The memory, files and threads that one node of a {@code BulkShop} uses at one time, as reported
 * by the node and by Linux.
 *
 * @param heapMib the used heap after a garbage collection, in MiB
 * @param cacheMib the part of the resident memory that is in RocksDB's cache and write buffers, in
 *     MiB
 * @param tables the number of open RocksDB table files, which grows with the store
 * @param otherFiles the number of all other open files and sockets
 * @param threads the threads of the process, by thread id
 */
record Footprint(
    long heapMib,
    long residentMib,
    long cacheMib,
    long tables,
    long otherFiles,
    Map<String, Task> threads) {

  /**
   * @param name the first 15 characters
   * @param nanos the processor time so far
   */
  record Task(String name, long nanos) {}

  static Footprint of(ShopCluster cluster, ShopNode node) throws Exception {
    var heap =
        Long.parseLong(cluster.poll(() -> node.get("/live-heap"), ShopNode.Response::isOk).body());
    var cache =
        Long.parseLong(cluster.poll(() -> node.get("/used-cache"), ShopNode.Response::isOk).body());
    var process = Path.of("/proc", "" + node.pid());
    var residentKib =
        Files.readAllLines(process.resolve("status")).stream()
            .filter(line -> line.startsWith("VmRSS:"))
            .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")))
            .sum();
    var files = new ArrayList<String>();
    for (var descriptor : list(process.resolve("fd"))) {
      try {
        files.add(Files.readSymbolicLink(descriptor.toPath()).toString());
      } catch (IOException closed) {
        // It is no longer open.
      }
    }
    var threads = new HashMap<String, Task>();
    for (var task : list(process.resolve("task"))) {
      try {
        var nanos =
            Long.parseLong(Files.readString(task.toPath().resolve("schedstat")).split(" ")[0]);
        threads.put(
            task.getName(), new Task(Files.readString(task.toPath().resolve("comm")), nanos));
      } catch (IOException ended) {
        // A pool ends only threads that have been idle.
      }
    }
    // A table that is deleted but open has a suffix, and so counts as another file.
    var tables = files.stream().filter(file -> file.endsWith(".sst")).count();
    return new Footprint(
        heap >> 20, residentKib >> 10, cache >> 20, tables, files.size() - tables, threads);
  }

  /** The bytes in a file or directory. A file that is deleted meanwhile counts as empty. */
  static long sizeOf(File file) {
    var children = file.listFiles();
    return children == null
        ? file.length()
        : Stream.of(children).mapToLong(Footprint::sizeOf).sum();
  }

  private static File[] list(Path directory) {
    return directory.toFile().listFiles();
  }

  /** The processor time of the threads whose names begin with {@code prefix}. */
  long nanosSince(Footprint earlier, String prefix) {
    return threads.entrySet().stream()
        .filter(thread -> thread.getValue().name().startsWith(prefix))
        .mapToLong(thread ->
            thread.getValue().nanos()
                - earlier.threads.getOrDefault(thread.getKey(), new Task("", 0)).nanos())
        .filter(nanos -> nanos > 0)
        .sum();
  }
}
