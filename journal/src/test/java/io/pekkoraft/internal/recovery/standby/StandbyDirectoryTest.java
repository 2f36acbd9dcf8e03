package io.pekkoraft.internal.recovery.standby;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.core.common.files.ChecksummedFile;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.recovery.archive.MemoryStore;
import io.pekkoraft.internal.recovery.objectstore.ObjectStore;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how two processes that restore into the same directory exclude each other. */
class StandbyDirectoryTest {
  @TempDir private Path directory;

  @Test
  @DisplayName("a directory that another process has just finished is not restored a second time")
  void finishedBeforeLock() {
    var archive = new MemoryStore();
    var first = open(archive);
    var isPublished = new AtomicBoolean();
    // The second process asks for the archive's location just after it has looked for the mark of
    // a finished restore. At that moment, the first process writes the mark and releases the lock.
    var interleaving =
        (ObjectStore)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {ObjectStore.class},
                (proxy, method, arguments) -> {
                  if (!isPublished.getAndSet(true)) {
                    new ChecksummedFile(directory.resolve("restored-from"))
                        .write(archive.absoluteLocation());
                    first.close();
                  }
                  return method.invoke(archive, arguments);
                });

    try (var second = open(interleaving)) {
      assertThat(second.isFinished()).isTrue();
      assertThat(directory.resolve(DataDirectory.UNFINISHED_RESTORE)).doesNotExist();
    }
  }

  private StandbyDirectory open(ObjectStore archive) {
    return new StandbyDirectory(directory, archive, Optional.empty(), path -> null);
  }
}
