package io.pekkoraft.tool.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.channels.UnresolvedAddressException;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class StartupExceptionTest {
  @Test
  @DisplayName("an exception without a message is reported with its class name")
  void reasonWithoutMessage() {
    var failure = new CompletionException(new UnresolvedAddressException());
    assertThat(StartupException.reason(failure)).isEqualTo("UnresolvedAddressException");
  }
}
