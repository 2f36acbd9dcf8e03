package io.pekkoraft.internal.recovery.archive;

import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.recovery.objectstore.ObjectStore;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/**
 * An in-memory object store that can imitate the faults of real servers, such as incomplete
 * listings, cached absent names, and uploads that take effect late. It runs a hook before and after
 * each access, with which a test can inject failures or concurrent actions.
 */
public final class MemoryStore implements ObjectStore {
  /** Replace it to let a mount vanish or return. */
  public SortedMap<String, byte[]> objects = new TreeMap<>();

  Runnable hook = () -> {};

  /** Gets each name of a listing, in their order, and says whether the server reports it. */
  Predicate<String> isListed = name -> true;

  /** Whether listings keep the names that are deleted from now on. */
  boolean listsDeleted;

  /** Gets each upload, and may apply it later, and fail. */
  Consumer<Runnable> upload = Runnable::run;

  /** Whether a conditional write replaces an existing object. */
  public boolean ignoresConditions;

  /** Says whether a conditional write is rejected with status 409, and has no effect. */
  BooleanSupplier conflicts = () -> false;

  /**
   * Identifies the machine that makes the current request. If present, that machine caches the
   * absence of a name like an NFS client, until it writes that name or {@link #expireCaches}.
   */
  Supplier<Optional<?>> cachingClient = Optional::empty;

  private final Map<Object, Set<String>> absentNames = new HashMap<>();

  /** Above 0, other threads read too, so nothing may write meanwhile. */
  int readAhead;

  long uploadedBytes;
  long downloadedBytes;

  private final SortedMap<String, Long> stale = new TreeMap<>();

  @Override
  public Upload upload(String name) {
    var bytes = new ByteArrayOutputStream();
    return new Upload() {
      @Override
      public void append(Bytes piece) {
        bytes.write(piece.array(), piece.offset(), piece.size());
      }

      @Override
      public void complete() {
        store(name, bytes);
      }

      @Override
      public void close() {}
    };
  }

  private void store(String name, ByteArrayOutputStream bytes) {
    uploadedBytes += bytes.size();
    write(
        name,
        () -> {
          var former = objects.put(name, bytes.toByteArray());
          // Only the reports of a standby are ever replaced.
          if (former != null
              && !name.startsWith("standby/")
              && !Arrays.equals(former, bytes.toByteArray())) {
            throw new AssertionError("The object " + name + " was replaced.");
          }
        });
  }

  @Override
  public void putIfAbsent(String name, byte[] content) {
    if (conflicts.getAsBoolean()) {
      access(() -> false);
    } else if (ignoresConditions) {
      write(name, () -> objects.put(name, content));
    } else {
      write(name, () -> objects.putIfAbsent(name, content));
    }
  }

  /** Lets one machine make the requests of a task, with its own cache of absent names. */
  <T> T on(String machine, Supplier<T> task) {
    var before = cachingClient;
    cachingClient = () -> Optional.of(machine);
    try {
      return task.get();
    } finally {
      cachingClient = before;
    }
  }

  @Override
  public boolean cachesAbsentNames() {
    return cachingClient.get().isPresent();
  }

  void expireCaches() {
    absentNames.clear();
  }

  /** The names that the current client believes to be absent. */
  private Set<String> cachedAbsent() {
    return cachingClient
        .get()
        .map(client -> absentNames.computeIfAbsent(client, _ -> new HashSet<>()))
        .orElseGet(HashSet::new);
  }

  private byte[] lookUp(String name) {
    var absent = cachedAbsent();
    if (!objects.containsKey(name)) {
      absent.add(name);
    }
    return absent.contains(name) ? null : objects.get(name);
  }

  private void write(String name, Runnable change) {
    access(() -> {
      cachedAbsent().remove(name);
      upload.accept(change);
      return true;
    });
  }

  @Override
  public OptionalLong size(String name) {
    var content = access(() -> lookUp(name));
    return content == null ? OptionalLong.empty() : OptionalLong.of(content.length);
  }

  @Override
  public Optional<InputStream> open(String name) {
    var content = Optional.ofNullable(access(() -> lookUp(name)));
    content.ifPresent(it -> downloadedBytes += it.length);
    return content.map(ByteArrayInputStream::new);
  }

  @Override
  public int readAhead() {
    return readAhead;
  }

  @Override
  public SortedMap<String, Long> list(String folder) {
    return access(() -> {
      var sizes = new TreeMap<>(stale.subMap(folder, folder + "~"));
      objects
          .subMap(folder, folder + "~")
          .forEach((name, content) -> sizes.put(name, (long) content.length));
      sizes.keySet().removeIf(isListed.negate());
      return sizes;
    });
  }

  @Override
  public void delete(String name) {
    var former = access(() -> lookUp(name) == null ? null : objects.remove(name));
    if (former != null && listsDeleted) {
      stale.put(name, (long) former.length);
    }
  }

  private <T> T access(Supplier<T> operation) {
    hook.run();
    var result = operation.get();
    hook.run();
    return result;
  }

  /** In the order of the numbers in their names. */
  public List<String> named(String part) {
    var number = Pattern.compile("(?<=-)\\d+");
    return objects.keySet().stream()
        .filter(name -> name.contains(part))
        .sorted(
            Comparator.comparing(
                name -> number.matcher(name).replaceAll(it -> "%9s".formatted(it.group()))))
        .toList();
  }

  @Override
  public String toString() {
    return "memory";
  }
}
