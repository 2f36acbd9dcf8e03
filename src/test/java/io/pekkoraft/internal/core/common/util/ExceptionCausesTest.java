package io.pekkoraft.internal.core.common.util;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class ExceptionCausesTest {
  @Test
  @DisplayName("the root is the last cause, or the exception itself")
  void rootIsLastCause() {
    var root = new IllegalStateException("root");
    assertThat(ExceptionCauses.root(new RuntimeException(new RuntimeException(root))))
        .isSameAs(root);
    assertThat(ExceptionCauses.root(root)).isSameAs(root);
  }

  @Test
  @DisplayName("only a CompletionException is unwrapped")
  void unwrapsOnlyCompletionException() {
    var original = new IllegalStateException(new RuntimeException("its cause"));
    assertThat(ExceptionCauses.unwrapped(new CompletionException(original))).isSameAs(original);
    assertThat(ExceptionCauses.unwrapped(original)).isSameAs(original);
    assertThat(ExceptionCauses.unwrapped(null)).isNull();
  }

  @Test
  @DisplayName("the search for the root ends even if the causes form a cycle")
  void searchEndsDespiteCycle() {
    var inner = new IllegalStateException();
    var outer = new IllegalStateException(inner);
    inner.initCause(outer);
    Assertions.assertTimeoutPreemptively(
        Duration.ofSeconds(10), () -> assertThat(ExceptionCauses.root(outer)).isIn(inner, outer));
  }
}
