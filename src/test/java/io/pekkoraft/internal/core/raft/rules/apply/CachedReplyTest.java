package io.pekkoraft.internal.core.raft.rules.apply;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.RaftException.ResultLost;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.Outcome;
import io.pekkoraft.internal.core.raft.serialization.PekkoCommandCodec;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.serialization.SerializationExtension;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class CachedReplyTest {
  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit = ActorTestKit.create();

  record Receipt(Object total) implements CborSerializable {}

  record Pay() implements Command<Receipt> {}

  @Test
  @DisplayName("a retry is told which field of the result would change, except under 0.3.0's rules")
  void changedResult() {
    var codec = new PekkoCommandCodec(SerializationExtension.get(kit.system()));
    var applied = new Outcome(new Receipt(5L), null, Pay.class);

    assertThat(CachedReply.outcome(CachedReply.of(applied, codec), codec).failure())
        .isInstanceOf(ResultLost.class)
        .hasMessageContaining("Receipt.total changes from Long to Integer");
    assertThat(CachedReply.outcome(CachedReply.of(applied, codec.asInRelease030()), codec).result())
        .isEqualTo(new Receipt(5));
  }
}
