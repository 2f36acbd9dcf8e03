package io.pekkoraft.lock;

import io.pekkoraft.LogIndex;
import io.pekkoraft.Notification;
import io.pekkoraft.javadsl.RaftClient;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.lock.LockProtocol.Claims;
import io.pekkoraft.lock.LockProtocol.GetClaims;
import io.pekkoraft.lock.LockProtocol.Report;
import io.pekkoraft.protocol.RaftClientRequest;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.stream.javadsl.Source;

/**
 * What {@link Locks} needs from the group that stores the locks, through either kind of handle.
 *
 * @param client the behavior of a client with a session of its own, so that renewals do not wait
 *     behind other commands
 */
record LockGroup(
    Behavior<RaftClientRequest> client,
    Function<GetClaims, CompletionStage<Claims>> claims,
    Function<LogIndex, Source<Notification<Report>, NotUsed>> reports,
    LongSupplier clock) {
  static LockGroup of(RaftGroup group) {
    return new LockGroup(
        RaftClient.create(group),
        group::read,
        after -> group.subscribe(Report.class, after),
        group::nanoTime);
  }

  static LockGroup of(RaftClient client) {
    return new LockGroup(
        client.newActor(),
        client::read,
        after -> client.subscribe(Report.class, after),
        client::nanoTime);
  }
}
