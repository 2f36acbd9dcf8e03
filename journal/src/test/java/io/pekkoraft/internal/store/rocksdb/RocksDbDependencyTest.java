package io.pekkoraft.internal.store.rocksdb;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RocksDbDependencyTest {
  @ParameterizedTest
  @ValueSource(strings = {"11.8.0", "11.8.1", "11.9.2", "11.10.1.1"})
  @DisplayName("RocksDB 11.8 and later versions 11.x are accepted")
  void supported(String version) {
    assertThatCode(() -> RocksDbDependency.requireVersion(version)).doesNotThrowAnyException();
  }

  @ParameterizedTest
  @ValueSource(strings = {"7.9.2", "10.10.1.1", "11.1.2", "12.0.0"})
  @DisplayName("an older version, or another major version, is rejected with the lines to add")
  void unsupported(String version) {
    assertThatThrownBy(() -> RocksDbDependency.requireVersion(version))
        .hasMessageContainingAll("has RocksDB " + version, "<artifactId>rocksdbjni</artifactId>");
  }
}
