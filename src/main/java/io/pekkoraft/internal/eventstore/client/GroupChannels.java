package io.pekkoraft.internal.eventstore.client;

import io.pekkoraft.internal.eventstore.EventRequest;
import io.pekkoraft.internal.eventstore.Workload;
import io.pekkoraft.internal.eventstore.writer.WriterHost;
import java.time.Duration;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** A channel to the writer of one group for each {@link Workload}. Thread-safe. */
final class GroupChannels {
  private final Map<Workload, GroupRequests> channels;

  GroupChannels(int group, EventTransport transport, WriterHost host, LongSupplier nanoTime) {
    this.channels = Workload.each(workload -> new GroupRequests(group, transport, host, nanoTime));
  }

  /** See {@link EventClient#ask}. */
  <R> void ask(
      EventRequest<R> request,
      Duration timeout,
      BiConsumer<@Nullable R, @Nullable Throwable> callback) {
    channels.get(Workload.of(request)).ask(request, timeout, callback);
  }
}
