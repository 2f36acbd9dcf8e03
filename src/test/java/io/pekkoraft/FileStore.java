package io.pekkoraft;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiPredicate;

/** A small {@link DiskStore} for tests. It appends its batches to one file, and counts its uses. */
public class FileStore implements DiskStore {
  public final AtomicInteger closes = new AtomicInteger();
  public final AtomicInteger openViews = new AtomicInteger();
  private final Path file;
  protected volatile NavigableMap<byte[], byte[]> content = new TreeMap<>(Arrays::compareUnsigned);

  public FileStore(Path directory) throws IOException {
    file = directory.resolve("batches");
    if (Files.exists(file)) {
      var in = new DataInputStream(new ByteArrayInputStream(Files.readAllBytes(file)));
      while (in.available() > 0) {
        var key = in.readNBytes(in.readInt());
        var size = in.readInt();
        var value = size < 0 ? null : in.readNBytes(size);
        content.compute(key, (_, _) -> value);
      }
    }
  }

  @Override
  public View view() {
    var frozen = content;
    openViews.incrementAndGet();
    return new View() {
      private volatile boolean isClosed;

      private NavigableMap<byte[], byte[]> entries() {
        if (isClosed || closes.get() > 0) {
          throw new AssertionError("The view is closed.");
        }
        return visibleIn(frozen);
      }

      @Override
      public byte[] get(byte[] key) {
        var value = entries().get(key);
        return value == null ? null : value.clone();
      }

      @Override
      public void scan(byte[] from, BiPredicate<byte[], byte[]> visitor) {
        for (var entry : entries().tailMap(from).entrySet()) {
          onScan(entry.getKey());
          if (!visitor.test(entry.getKey().clone(), entry.getValue().clone())) {
            return;
          }
        }
      }

      @Override
      public void close() {
        entries();
        isClosed = true;
        openViews.decrementAndGet();
      }
    };
  }

  protected void onScan(byte[] key) {}

  /** Returns what a view shows that was opened on {@code frozen}. */
  protected NavigableMap<byte[], byte[]> visibleIn(NavigableMap<byte[], byte[]> frozen) {
    return frozen;
  }

  @Override
  public void write(List<Map.Entry<byte[], byte[]>> changes) throws IOException {
    var changed = new TreeMap<>(content);
    var bytes = new ByteArrayOutputStream();
    var out = new DataOutputStream(bytes);
    for (var change : changes) {
      changed.compute(change.getKey(), (_, _) -> change.getValue());
      out.writeInt(change.getKey().length);
      out.write(change.getKey());
      out.writeInt(change.getValue() == null ? -1 : change.getValue().length);
      out.write(change.getValue() == null ? new byte[0] : change.getValue());
    }
    Files.write(file, bytes.toByteArray(), StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    content = changed;
  }

  @Override
  public void sync() throws IOException {}

  @Override
  public void close() {
    closes.incrementAndGet();
  }
}
