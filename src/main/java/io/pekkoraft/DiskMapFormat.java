package io.pekkoraft;

import static java.util.Objects.requireNonNull;

import io.pekkoraft.internal.core.common.disk.DiskFormat;
import io.pekkoraft.internal.core.common.disk.KeyValueStore;
import io.pekkoraft.internal.core.common.disk.LayeredMap;
import io.pekkoraft.internal.core.common.disk.MapStream;
import io.pekkoraft.internal.core.common.util.ApplicationCode;
import io.pekkoraft.internal.core.common.util.ApplicationCode.ApplicationFailure;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/** Connects a {@link DiskStateMachine} to its peer. */
final class DiskMapFormat implements SnapshotFormat<DiskMap>, DiskFormat<DiskMap> {
  private final StoreFactory stores;

  interface StoreFactory {
    DiskStore open(Path directory) throws Exception;
  }

  private interface Action {
    void run() throws Exception;
  }

  DiskMapFormat(StoreFactory stores) {
    this.stores = stores;
  }

  @Override
  public void write(DiskMap state, OutputStream out) throws IOException {
    write(state, out, MapStream::write);
  }

  @Override
  public void write(DiskMap state, OutputStream out, MapWriter writer) throws IOException {
    writer.write(state.layers(), out);
  }

  @Override
  public DiskMap read(InputStream in) throws IOException {
    return read(in, MapStream::read);
  }

  @Override
  public DiskMap read(InputStream in, MapReader reader) throws IOException {
    return new DiskMap(reader.read(in));
  }

  @Override
  public void verify(DiskMap written, InputStream in) throws IOException {
    MapStream.verify(in);
  }

  @Override
  public DiskMap freeze(DiskMap state) {
    return new DiskMap(state.layers().freeze());
  }

  @Override
  public void release(DiskMap frozen) {
    frozen.layers().release();
  }

  @Override
  public OptionalLong digest(DiskMap frozen, long maxSize) {
    return OptionalLong.of(frozen.layers().sum().hash());
  }

  @Override
  public LayeredMap mapOf(DiskMap state) {
    return state.layers();
  }

  @Override
  public KeyValueStore open(Path directory) throws IOException {
    return new GuardedStore(call("open", () -> requireNonNull(stores.open(directory))));
  }

  private static <T> T call(String method, ApplicationCode.Call<T> code) throws IOException {
    try {
      return ApplicationCode.call(code);
    } catch (ApplicationFailure e) {
      throw new IOException("The DiskStore failed in " + method + ": " + e.getMessage(), e);
    }
  }

  private static void run(String method, Action action) throws IOException {
    call(
        method,
        () -> {
          action.run();
          return true;
        });
  }

  private record GuardedStore(DiskStore store) implements KeyValueStore {
    @Override
    public View view() throws IOException {
      return new GuardedView(call("view", () -> requireNonNull(store.view())));
    }

    @Override
    public void write(List<Map.Entry<byte[], byte @Nullable []>> changes) throws IOException {
      run("write", () -> store.write(changes));
    }

    @Override
    public void sync() throws IOException {
      run("sync", store::sync);
    }

    @Override
    public void close() throws IOException {
      run("close", store::close);
    }
  }

  private record GuardedView(DiskStore.View view) implements KeyValueStore.View {
    @Override
    public byte @Nullable [] get(byte[] key) throws IOException {
      return call("get", () -> Optional.ofNullable(view.get(key))).orElse(null);
    }

    @Override
    public void scan(byte[] from, BiPredicate<byte[], byte[]> visitor) throws IOException {
      run("scan", () -> view.scan(from, visitor));
    }

    @Override
    public void close() throws IOException {
      run("close", view::close);
    }
  }
}
