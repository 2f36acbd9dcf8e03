package io.pekkoraft.internal.eventstore.regroup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.pekkoraft.internal.common.util.GroupLayout;
import io.pekkoraft.internal.eventstore.CopyPosition;
import io.pekkoraft.internal.eventstore.EventRequest;
import io.pekkoraft.internal.eventstore.EventRequest.Export;
import io.pekkoraft.internal.eventstore.EventRequest.Import;
import io.pekkoraft.internal.eventstore.Exported;
import io.pekkoraft.internal.eventstore.ManualHost;
import io.pekkoraft.internal.eventstore.client.EventClient;
import io.pekkoraft.internal.placement.GroupingSource;
import io.pekkoraft.internal.placement.plan.Grouping;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Paces the copy of one group, which never catches up. */
class RegrouperTest implements GroupingSource, EventClient {
  private static final int RATE = 1 << 20;

  private final Grouping grouping = Grouping.first(1).begun(1);
  private final ManualHost host = new ManualHost();
  private final Regrouper regrouper = Regrouper.start(this, this, host, RATE, List.of());
  private Duration exportTime = Duration.ofMillis(10);
  private int gainedBytes = RATE / 8;
  private int exports;

  private int exportsInAMinute() {
    var before = exports;
    host.pass(Duration.ofMinutes(1));
    return exports - before;
  }

  @Test
  @DisplayName("the copy keeps its rate, and yields while its rounds are slow")
  void pace() {
    assertThat(exportsInAMinute()).isCloseTo(8 * 60, within(1));

    exportTime = Duration.ofMillis(200);
    assertThat(exportsInAMinute()).isCloseTo(60, within(1));
    assertThat(regrouper.problem()).isEmpty();
  }

  @Test
  @DisplayName("a copy that falls behind the writes is reported, until it gains on them again")
  void fallsBehind() {
    gainedBytes = 0;
    host.pass(Duration.ofSeconds(61));
    assertThat(regrouper.problem().orElseThrow().toString()).contains("falls behind the writes");

    gainedBytes = RATE / 8;
    host.pass(Duration.ofSeconds(31));
    assertThat(regrouper.problem()).isEmpty();
  }

  @Override
  public Grouping grouping() {
    return grouping;
  }

  @Override
  public boolean leadsPlacement() {
    return true;
  }

  @Override
  public GroupLayout layout() {
    return grouping.layout();
  }

  @Override
  @SuppressWarnings("unchecked") // Each request gets a result of its type.
  public <R> CompletionStage<R> ask(GroupLayout layout, EventRequest<R> request, Duration timeout) {
    var reply = new CompletableFuture<Object>();
    if (request instanceof Export) {
      exports++;
      var part = new Exported(List.of(), false, false, gainedBytes, 0, 0);
      host.schedule(exportTime, () -> reply.complete(part));
    } else {
      reply.complete(request instanceof Import ? CopyPosition.START : Done.done());
    }
    return (CompletionStage<R>) reply;
  }
}
