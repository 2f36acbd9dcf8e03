package io.pekkoraft.internal.store.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NativeLibraryTest {
  @ParameterizedTest
  @DisplayName("the advice fits the error of the dynamic linker")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          Error loading shared library libstdc++.so.6: No such file or directory | apk add libstdc++
          libgcc_s.so.1: cannot open shared object file                         | libstdc++6
          /lib/libstdc++.so.6: version GLIBCXX_3.4.29 not found                 | newer base image
          Error loading shared library ld-linux-x86-64.so.2                     | ROCKSDB_MUSL_LIBC
          librocksdbjni-linux64-musl.so was not found inside JAR.               | classifier
          Neither a or b were found inside the JAR, and there is no fallback.   | classifier
          failed to map segment from shared object                              | noexec
          """)
  void advice(String error, String advice) {
    var failure = NativeLibrary.explained(new UnsatisfiedLinkError(error));

    assertThat(new RocksFiles(Path.of("state"), false).failure(failure))
        .hasMessageNotContaining("disk")
        .hasMessageContainingAll(error, advice);
  }
}
