package io.pekkoraft.management;

import io.pekkoraft.internal.admin.erasure.ClusterErasure;
import io.pekkoraft.internal.admin.erasure.OutvotedFiles;
import io.pekkoraft.internal.admin.http.EventStoreAdmin;
import io.pekkoraft.internal.node.Node;
import io.pekkoraft.internal.placement.Upgrade;
import io.pekkoraft.sharding.javadsl.PlacementAdmin;
import io.pekkoraft.sharding.javadsl.RaftSharding;
import io.pekkoraft.sharding.javadsl.StoredEntities;
import java.util.SortedSet;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorSystem;

/** Looks up {@link RaftSharding} for each call, because its dependencies are optional. */
record ShardingAdmin(ActorSystem<?> system) implements EventStoreAdmin {
  @Override
  public PlacementAdmin placement() {
    return RaftSharding.get(system).placement();
  }

  @Override
  public StoredEntities storedEntities(String typeName) {
    return RaftSharding.get(system).storedEntities(typeName);
  }

  @Override
  public CompletionStage<SortedSet<String>> storedTypes() {
    return RaftSharding.get(system).storedTypes();
  }

  @Override
  public Upgrade upgrade() {
    return Node.get(system).placement().upgrade();
  }

  @Override
  public ClusterErasure erasure() {
    return Node.get(system).erasure();
  }

  @Override
  public OutvotedFiles outvotedFiles() {
    return Node.get(system).outvotedFiles();
  }
}
