package io.pekkoraft.internal.core.raft.feature;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.internal.core.raft.peer.PeerFeature;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.Outcome;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import java.util.ArrayList;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Combines all features of a role (such as follower or leader) into one {@link PeerFeature}, so
 * that the role makes a single call at each hook. A feature is functionality beyond the Raft paper,
 * such as repairing lost data. Calls are forwarded to the features in a fixed order. An action is
 * forbidden if any feature forbids it. {@link #whyUnfit} and {@link #whyNotServing} return the
 * first reason that a feature gives.
 */
final class CombinedFeatures implements PeerFeature {
  private final PeerFeature[] features;

  // For each hook that runs per entry or per batch, the few features that implement it.
  private final PeerFeature[] forbidding;
  private final PeerFeature[] onPeerMessage;
  private final PeerFeature[] onWriteProgress;
  private final PeerFeature[] onApplied;
  private final PeerFeature[] onStateChanged;

  CombinedFeatures(Stream<PeerFeature> features) {
    this.features = features.toArray(PeerFeature[]::new);
    this.forbidding = implementing("forbids", Action.class);
    this.onPeerMessage = implementing("onPeerMessage", PeerMessage.class);
    this.onWriteProgress = implementing("onWriteProgress");
    this.onApplied = implementing("onApplied", LogIndex.class, LogEntry.class, Outcome.class);
    this.onStateChanged = implementing("onStateChanged");
  }

  private PeerFeature[] implementing(String hook, Class<?>... parameters) {
    var found = new ArrayList<PeerFeature>();
    try {
      for (var feature : features) {
        if (feature.getClass().getMethod(hook, parameters).getDeclaringClass()
            != PeerFeature.class) {
          found.add(feature);
        }
      }
    } catch (NoSuchMethodException e) {
      throw new IllegalStateException("PeerFeature has no hook " + hook + ".", e);
    }
    return found.toArray(new PeerFeature[0]);
  }

  @Override
  public void addHandlers(Handlers handlers) {
    for (var feature : features) {
      feature.addHandlers(handlers);
    }
  }

  @Override
  public boolean forbids(Action action) {
    for (var feature : forbidding) {
      if (feature.forbids(action)) {
        return true;
      }
    }
    return false;
  }

  @Override
  public Optional<String> whyUnfit(PeerId follower) {
    return Stream.of(features).flatMap(feature -> feature.whyUnfit(follower).stream()).findFirst();
  }

  @Override
  public Optional<String> whyNotJoinable(PeerId newcomer) {
    return Stream.of(features).flatMap(it -> it.whyNotJoinable(newcomer).stream()).findFirst();
  }

  @Override
  public Optional<Problem> pendingUpgrade() {
    return Stream.of(features).flatMap(feature -> feature.pendingUpgrade().stream()).findFirst();
  }

  @Override
  public LogEntry firstEntry(LogEntry noOp) {
    var entry = noOp;
    for (var feature : features) {
      entry = feature.firstEntry(entry);
    }
    return entry;
  }

  @Override
  public Optional<String> whyIndispensable(PeerId member) {
    return Stream.of(features)
        .flatMap(feature -> feature.whyIndispensable(member).stream())
        .findFirst();
  }

  @Override
  public boolean avoidsAsLeader(PeerId follower) {
    return Stream.of(features).anyMatch(feature -> feature.avoidsAsLeader(follower));
  }

  @Override
  public boolean hasBacklog(PeerId follower) {
    return Stream.of(features).anyMatch(feature -> feature.hasBacklog(follower));
  }

  @Override
  public boolean postponesElection() {
    return Stream.of(features).anyMatch(PeerFeature::postponesElection);
  }

  @Override
  public void onRoleChanged(Optional<PeerId> leader) {
    for (var feature : features) {
      feature.onRoleChanged(leader);
    }
  }

  @Override
  public Optional<String> whyNotServing() {
    for (var feature : features) {
      var reason = feature.whyNotServing();
      if (reason.isPresent()) {
        return reason;
      }
    }
    return Optional.empty();
  }

  @Override
  public void onRoleEnd() {
    for (var feature : features) {
      feature.onRoleEnd();
    }
  }

  @Override
  public void onPeerMessage(PeerMessage message) {
    for (var feature : onPeerMessage) {
      feature.onPeerMessage(message);
    }
  }

  @Override
  public void onHeartbeat() {
    for (var feature : features) {
      feature.onHeartbeat();
    }
  }

  @Override
  public void onWriteProgress() {
    for (var feature : onWriteProgress) {
      feature.onWriteProgress();
    }
  }

  @Override
  public void onApplied(LogIndex index, LogEntry entry, Outcome outcome) {
    for (var feature : onApplied) {
      feature.onApplied(index, entry, outcome);
    }
  }

  @Override
  public void onStateChanged() {
    for (var feature : onStateChanged) {
      feature.onStateChanged();
    }
  }
}
