package io.pekkoraft.internal.core.common.util;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.fasterxml.jackson.databind.JsonMappingException;
import io.pekkoraft.internal.core.common.util.ApplicationCode.ApplicationFailure;
import java.io.IOError;
import java.io.IOException;
import java.io.NotSerializableException;
import java.io.UncheckedIOException;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class ApplicationCodeTest {
  private static ApplicationFailure failureFor(Throwable thrown) {
    return catchThrowableOfType(
        ApplicationFailure.class,
        () ->
            ApplicationCode.call(() -> {
              throwUnchecked(thrown);
              return null;
            }));
  }

  @SuppressWarnings("unchecked")
  private static <T extends Throwable> void throwUnchecked(Throwable thrown) throws T {
    throw (T) thrown;
  }

  private static int recurseForever(int depth) {
    return recurseForever(depth + 1) + 1;
  }

  @Test
  @DisplayName("most exceptions and failed assertions count as deterministic failures")
  void exceptionsAreDeterministic() {
    assertThat(failureFor(new IllegalStateException("no")).isDeterministic()).isTrue();
    assertThat(failureFor(new Exception("checked")).isDeterministic()).isTrue();
    assertThat(failureFor(new AssertionError("no")).isDeterministic()).isTrue();
  }

  @Test
  @DisplayName("errors such as a full heap are not deterministic, even if an exception wraps them")
  void errorsAreNotDeterministic() {
    assertThat(failureFor(new OutOfMemoryError("heap")).isDeterministic()).isFalse();
    assertThat(failureFor(new NoClassDefFoundError("x/Y")).isDeterministic()).isFalse();
    assertThat(failureFor(new ExceptionInInitializerError("x")).isDeterministic()).isFalse();
    assertThat(failureFor(new Error("unknown")).isDeterministic()).isFalse();
    assertThat(failureFor(new ExecutionException(new StackOverflowError())).isDeterministic())
        .isFalse();
  }

  @Test
  @DisplayName("a stack overflow is caught, and the message names the method that overflowed")
  void catchesStackOverflow() {
    var failure =
        catchThrowableOfType(
            ApplicationFailure.class, () -> ApplicationCode.call(() -> recurseForever(0)));
    assertThat(failure)
        .hasMessageContaining("StackOverflowError")
        .hasMessageContaining("recurseForever");
  }

  @Test
  @DisplayName("a long message is truncated, and the cause keeps the full message")
  void truncatesLongMessage() {
    var failure = failureFor(new IllegalStateException("Unexpected in " + "x".repeat(1_000_000)));
    assertThat(failure).hasMessageContaining("IllegalStateException: Unexpected in xxx");
    assertThat(failure.getMessage()).hasSizeLessThan(2 * ApplicationFailure.MAX_MESSAGE_LENGTH);
    assertThat(failure.getCause().getMessage()).hasSizeGreaterThan(1_000_000);
  }

  @Test
  @DisplayName("the thread stays interrupted after an InterruptedException")
  void keepsInterruptFlag() {
    assertThat(failureFor(new InterruptedException()).isDeterministic()).isFalse();
    assertThat(Thread.interrupted()).isTrue();
  }

  @Test
  @DisplayName("an exception whose getMessage() throws is caught")
  void catchesUnprintableException() {
    var unprintable =
        new RuntimeException() {
          private static final long serialVersionUID = 1L;

          @Override
          public String getMessage() {
            throw new IllegalStateException();
          }
        };
    assertThat(failureFor(unprintable)).hasMessageContaining("ApplicationCodeTest");
  }

  @Test
  @DisplayName("an I/O error is not deterministic, even if an exception wraps it")
  void ioErrorsAreNotDeterministic() {
    var io = new IOException("Input/output error");
    assertThat(
            List.of(
                io,
                new UncheckedIOException(io),
                new IllegalStateException(new IOError(null)),
                new JsonMappingException(null, "while reading", io),
                new SQLException("disk I/O error"),
                new ExecutionException(new TimeoutException())))
        .noneMatch(thrown -> failureFor(thrown).isDeterministic());
  }

  @Test
  @DisplayName(
      "an IOException with which a parser or serializer rejects its input is deterministic")
  void malformedInputIsDeterministic() {
    assertThat(
            List.of(
                new UncheckedIOException(new JsonMappingException(null, "no such field")),
                new NotSerializableException("x")))
        .allMatch(thrown -> failureFor(thrown).isDeterministic());
  }
}
