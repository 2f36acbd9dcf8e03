package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.fail;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

class AskLimitTest {
  private final AskLimit limit = new AskLimit(1);

  @Test
  void sendsNothingBeyondTheLimitUntilAnAskIsAnswered() {
    var reply = new CompletableFuture<String>();
    limit.run(() -> reply);

    var refused = limit.run(() -> fail("The command was sent")).toCompletableFuture();
    assertInstanceOf(
        AskLimit.Exceeded.class, assertThrows(CompletionException.class, refused::join).getCause());

    reply.complete("sold");
    assertAdmits();
  }

  @Test
  void aFailedAskFreesItsPlace() {
    limit.run(() -> CompletableFuture.failedFuture(new TimeoutException()));
    assertThrows(
        IllegalStateException.class,
        () ->
            limit.run(
                () -> {
                  throw new IllegalStateException();
                }));

    assertAdmits();
  }

  private void assertAdmits() {
    var reply = limit.run(() -> CompletableFuture.completedFuture("sold"));
    assertEquals("sold", reply.toCompletableFuture().join());
  }
}
