package io.pekkoraft.internal.projection.rules;

import io.pekkoraft.internal.projection.state.SkipRecord;
import io.pekkoraft.internal.projection.state.SkipRecord.Reason;
import io.pekkoraft.internal.projection.state.SkipSummary;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.replica.ReadHandle;
import io.pekkoraft.internal.store.schema.Keys;
import io.pekkoraft.internal.store.schema.RequestDecision;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Maintains the list of envelopes that a projection has skipped (deliberately not processed) in one
 * build, that is, since the projection was created or a rebuild started. The size of the list is
 * limited, and further skips are only counted. These rules also store <em>skip orders</em>. With a
 * skip order, an operator allows an instance (the part of a projection that has one {@code
 * ProjectionId}) to skip a failing envelope.
 */
record SkipRules(ProjectionKeys keys, ReadHandle store) {
  SkipSummary summary() {
    return store.get(keys.skips()).map(ProjectionRecords::skips).orElse(SkipSummary.NONE);
  }

  List<SkipRecord> list() {
    var all = new ArrayList<SkipRecord>();
    var prefix = keys.skipList();
    store.scan(prefix, Keys.endOf(prefix), (key, value) -> all.add(ProjectionRecords.skip(value)));
    return all;
  }

  /**
   * Adds skips to the batch that stores the projection's new offsets, so that the skips and the
   * offsets are stored atomically.
   */
  void add(List<SkipRecord> skips, boolean hasView, Mutations.Builder batch) {
    if (skips.isEmpty()) {
      return;
    }
    var summary = summary();
    for (var skip : skips) {
      if (skip.reason() == Reason.MOVED && hasView) {
        summary = summary.moved();
      }
      if (skip.reason() == Reason.MOVED || skip.reason() == Reason.OPERATOR) {
        summary = summary.withOrder(skip.instance(), Optional.empty());
      }
      var key = keys.skip(skip);
      var value = ProjectionRecords.encode(skip);
      if (store.get(key).isPresent()) {
        continue; // Already listed, so do not count the skip again.
      } else if (summary.hasRoomFor(value.length)) {
        batch.put(key, value);
        summary = summary.plusListed(value.length);
      } else {
        summary = summary.plusUnlisted(1);
      }
    }
    batch.put(keys.skips(), ProjectionRecords.encode(summary));
  }

  RequestDecision<Boolean> order(String instance, String offset) {
    var next = summary().withOrder(instance, Optional.of(offset));
    return change -> {
      change.put(keys.skips(), ProjectionRecords.encode(next));
      return true;
    };
  }
}
