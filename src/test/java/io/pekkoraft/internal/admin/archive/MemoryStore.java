package io.pekkoraft.internal.admin.archive;

import io.pekkoraft.Bytes;
import io.pekkoraft.internal.admin.objectstore.ObjectStore;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;

/** An object store with a hook before and after each access, for failures and interleavings. */
final class MemoryStore implements ObjectStore {
  final SortedMap<String, byte[]> objects = new TreeMap<>();
  Runnable hook = () -> {};

  @Override
  public void put(String name, Iterator<Bytes> content) {
    var bytes = new ByteArrayOutputStream();
    content.forEachRemaining(chunk -> bytes.write(chunk.array(), chunk.offset(), chunk.size()));
    access(() -> objects.put(name, bytes.toByteArray()));
  }

  @Override
  public Optional<InputStream> open(String name) {
    return Optional.ofNullable(access(() -> objects.get(name))).map(ByteArrayInputStream::new);
  }

  @Override
  public SortedMap<String, Long> list(String folder) {
    return access(
        () -> {
          var sizes = new TreeMap<String, Long>();
          objects
              .subMap(folder, folder + "~")
              .forEach((name, content) -> sizes.put(name, (long) content.length));
          return sizes;
        });
  }

  @Override
  public void delete(String name) {
    access(() -> objects.remove(name));
  }

  private <T> T access(Supplier<T> operation) {
    hook.run();
    var result = operation.get();
    hook.run();
    return result;
  }

  List<String> named(String part) {
    return objects.keySet().stream().filter(name -> name.contains(part)).toList();
  }
}
