package io.pekkoraft.internal.core.raft.wal;

import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.net.URI;
import java.nio.channels.FileChannel;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.AccessMode;
import java.nio.file.CopyOption;
import java.nio.file.DirectoryStream;
import java.nio.file.FileStore;
import java.nio.file.FileSystem;
import java.nio.file.LinkOption;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.nio.file.StandardOpenOption;
import java.nio.file.WatchService;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.FileAttributeView;
import java.nio.file.attribute.UserPrincipalLookupService;
import java.nio.file.spi.FileSystemProvider;
import java.util.Iterator;
import java.util.Map;
import java.util.Set;

/**
 * Presents a {@link ModelDisk} through {@code java.nio.file}, so that the journal runs on it
 * unchanged. Supports only the calls that the journal makes.
 */
final class ModelFileSystem extends FileSystem {
  private static final String DIRECTORY = "/";

  private final ModelDisk disk;
  private final Provider provider = new Provider();

  ModelFileSystem(ModelDisk disk) {
    this.disk = disk;
  }

  Path directory() {
    return getPath(DIRECTORY);
  }

  @Override
  public Path getPath(String name, String... more) {
    return proxy(
        Path.class,
        (self, method, arguments) ->
            switch (method.getName()) {
              case "getFileSystem" -> this;
              case "getFileName", "toAbsolutePath" -> self;
              case "getParent" -> directory();
              case "resolve", "resolveSibling" -> getPath(arguments[0].toString());
              case "compareTo" -> name.compareTo(arguments[0].toString());
              case "equals" -> name.equals(arguments[0].toString());
              case "hashCode" -> name.hashCode();
              case "toString" -> name;
              default -> throw new UnsupportedOperationException(method.getName());
            });
  }

  private static <T> T proxy(Class<T> type, InvocationHandler handler) {
    return type.cast(
        Proxy.newProxyInstance(
            ModelFileSystem.class.getClassLoader(), new Class<?>[] {type}, handler));
  }

  @Override
  public FileSystemProvider provider() {
    return provider;
  }

  private final class Provider extends FileSystemProvider {
    @Override
    public FileChannel newFileChannel(
        Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
        throws IOException {
      if (path.equals(directory())) {
        return new ModelChannel(null) {
          @Override
          public void force(boolean withMetadata) throws IOException {
            disk.syncDirectory();
          }
        };
      }
      if (options.contains(StandardOpenOption.CREATE)) {
        disk.createIfMissing(path.toString());
      }
      var file = disk.file(path.toString());
      if (options.contains(StandardOpenOption.TRUNCATE_EXISTING)) {
        file.truncate(0);
      }
      return new ModelChannel(file);
    }

    @Override
    public SeekableByteChannel newByteChannel(
        Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
        throws IOException {
      return newFileChannel(path, options);
    }

    @Override
    public DirectoryStream<Path> newDirectoryStream(
        Path path, DirectoryStream.Filter<? super Path> filter) {
      return new DirectoryStream<>() {
        @Override
        public Iterator<Path> iterator() {
          return disk.names().stream().map(path::resolve).iterator();
        }

        @Override
        public void close() {}
      };
    }

    @Override
    public void delete(Path path) throws IOException {
      disk.delete(path.toString());
    }

    @Override
    public void move(Path from, Path to, CopyOption... options) throws IOException {
      disk.rename(from.toString(), to.toString());
    }

    @Override
    public void checkAccess(Path path, AccessMode... modes) throws IOException {
      disk.file(path.toString());
    }

    @Override
    public <A extends BasicFileAttributes> A readAttributes(
        Path path, Class<A> type, LinkOption... options) throws IOException {
      var file = disk.file(path.toString());
      Map<String, Object> attributes = Map.of("size", (long) file.size(), "fileKey", file);
      return proxy(type, (self, method, arguments) -> attributes.get(method.getName()));
    }

    @Override
    public String getScheme() {
      throw new UnsupportedOperationException();
    }

    @Override
    public FileSystem newFileSystem(URI uri, Map<String, ?> settings) {
      throw new UnsupportedOperationException();
    }

    @Override
    public FileSystem getFileSystem(URI uri) {
      throw new UnsupportedOperationException();
    }

    @Override
    public Path getPath(URI uri) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void createDirectory(Path path, FileAttribute<?>... attributes) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void copy(Path from, Path to, CopyOption... options) {
      throw new UnsupportedOperationException();
    }

    @Override
    public boolean isSameFile(Path path, Path other) {
      throw new UnsupportedOperationException();
    }

    @Override
    public boolean isHidden(Path path) {
      throw new UnsupportedOperationException();
    }

    @Override
    public FileStore getFileStore(Path path) {
      throw new UnsupportedOperationException();
    }

    @Override
    public <V extends FileAttributeView> V getFileAttributeView(
        Path path, Class<V> type, LinkOption... options) {
      throw new UnsupportedOperationException();
    }

    @Override
    public Map<String, Object> readAttributes(Path path, String names, LinkOption... options) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void setAttribute(Path path, String name, Object value, LinkOption... options) {
      throw new UnsupportedOperationException();
    }
  }

  @Override
  public void close() {
    throw new UnsupportedOperationException();
  }

  @Override
  public boolean isOpen() {
    throw new UnsupportedOperationException();
  }

  @Override
  public boolean isReadOnly() {
    throw new UnsupportedOperationException();
  }

  @Override
  public String getSeparator() {
    throw new UnsupportedOperationException();
  }

  @Override
  public Iterable<Path> getRootDirectories() {
    throw new UnsupportedOperationException();
  }

  @Override
  public Iterable<FileStore> getFileStores() {
    throw new UnsupportedOperationException();
  }

  @Override
  public Set<String> supportedFileAttributeViews() {
    return Set.of("basic");
  }

  @Override
  public PathMatcher getPathMatcher(String pattern) {
    throw new UnsupportedOperationException();
  }

  @Override
  public UserPrincipalLookupService getUserPrincipalLookupService() {
    throw new UnsupportedOperationException();
  }

  @Override
  public WatchService newWatchService() {
    throw new UnsupportedOperationException();
  }
}
