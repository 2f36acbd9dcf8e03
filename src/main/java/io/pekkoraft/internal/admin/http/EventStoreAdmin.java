package io.pekkoraft.internal.admin.http;

import io.pekkoraft.internal.admin.erasure.ClusterErasure;
import io.pekkoraft.internal.admin.erasure.OutvotedFiles;
import io.pekkoraft.internal.placement.Upgrade;
import io.pekkoraft.sharding.javadsl.PlacementAdmin;
import io.pekkoraft.sharding.javadsl.StoredEntities;
import java.util.SortedSet;
import java.util.concurrent.CompletionStage;

/** The operations that routes call once the event store has started. */
public interface EventStoreAdmin {
  PlacementAdmin placement();

  Upgrade upgrade();

  ClusterErasure erasure();

  OutvotedFiles outvotedFiles();

  StoredEntities storedEntities(String typeName);

  CompletionStage<SortedSet<String>> storedTypes();
}
