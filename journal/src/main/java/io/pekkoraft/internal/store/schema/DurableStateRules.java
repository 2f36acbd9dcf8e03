package io.pekkoraft.internal.store.schema;

import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.store.EventRequest.SaveState;
import io.pekkoraft.internal.store.Feed;
import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.internal.store.SequenceConflict;
import io.pekkoraft.internal.store.StateRecord;
import io.pekkoraft.internal.store.replica.ReadHandle;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.Done;

/**
 * The rules for saving, loading and deleting the durable state of one persistence id.
 *
 * <p>Only the latest revision is stored. A deletion replaces the state with a <em>tombstone</em>,
 * which is a revision without a payload. The tombstone preserves the revision number, and lets
 * queries report the deletion.
 */
final class DurableStateRules {
  /**
   * The write id of administrative writes, such as the tombstone left by the deletion of a whole
   * entity. A write id is stored with each revision, and normally identifies the write, so that a
   * retry can be recognized.
   */
  static final long ADMIN_WRITE_ID = StateRecord.ADMIN_WRITE_ID;

  private DurableStateRules() {}

  /**
   * The record that is stored under the key of a durable state. For a tombstone, {@code blob} is
   * empty.
   */
  record Stored(
      long offset, long revision, long timestamp, long writeId, String tag, Optional<Blob> blob) {
    static Stored decode(byte[] value) {
      var in = new RecordInput(value);
      return new Stored(
          in.number(), in.number(), in.number(), in.number(), in.text(), in.optional(Blob::read));
    }

    byte[] encode() {
      return new RecordOutput()
          .number(offset)
          .number(revision)
          .number(timestamp)
          .number(writeId)
          .text(tag)
          .optional(blob, Blob::write)
          .toArray();
    }

    StateRecord load(ReadHandle handle) {
      return new StateRecord(
          revision, timestamp, writeId, blob.map(present -> present.load(handle)), tag);
    }

    private List<byte[]> indexKeys(String persistenceId) {
      var byType =
          Keys.indexEntry(FeedIndex.STATES_BY_TYPE, FeedIndex.typeOf(persistenceId), offset);
      return tag.isEmpty()
          ? List.of(byType)
          : List.of(
              byType,
              Keys.indexEntry(FeedIndex.STATES_BY_TAG, FeedIndex.name(persistenceId, tag), offset));
    }

    boolean isIn(Feed feed, String persistenceId) {
      var name =
          feed.kind() == Feed.Kind.STATES_BY_TAG
              ? FeedIndex.name(persistenceId, tag)
              : FeedIndex.typeOf(persistenceId);
      return feed.isOfStates()
          && feed.name().equals(name)
          && feed.contains(Slices.sliceOf(persistenceId));
    }

    /**
     * Returns the keys that must be deleted together with this record: the pieces of a large
     * payload, and the entries in the indexes through which queries find states by entity type and
     * by tag.
     */
    List<byte[]> dependentKeys(String persistenceId) {
      var keys = new ArrayList<>(indexKeys(persistenceId));
      blob.ifPresent(present -> keys.addAll(present.pieceKeys()));
      return keys;
    }
  }

  /**
   * Returns the stored state or its tombstone. Returns empty if the revision in {@code head} is 0,
   * as for a persistence id that has never had a state. Throws a {@link MissingData} error if the
   * revision in {@code head} is not stored.
   *
   * @param head the head record of the persistence id, which holds its sequence numbers and its
   *     latest revision
   */
  static Optional<Stored> read(String persistenceId, EntityHead head, ReadHandle handle) {
    var stored = find(persistenceId, head, handle);
    if (stored.map(Stored::revision).orElse(0L) != head.revision()) {
      throw MissingData.state(persistenceId, head.revision());
    }
    return stored;
  }

  /**
   * Works like {@link #read}, but does not check the result against the head record's revision. The
   * deletion of a whole entity uses this method, because that deletion must succeed even if the
   * state is missing.
   */
  static Optional<Stored> find(String persistenceId, EntityHead head, ReadHandle handle) {
    return head.revision() == 0
        ? Optional.empty()
        : handle.get(new Keys(persistenceId).state()).map(Stored::decode);
  }

  static RequestDecision<Done> save(SaveState request, EntityHead head, ReadHandle handle) {
    var persistenceId = request.persistenceId();
    var state = request.state();
    var old = read(persistenceId, head, handle);
    // If the stored revision has the same number and write id, this request is treated as a retry
    // after a lost reply, and succeeds without a change.
    if (state.revision() == head.revision()
        && old.filter(stored -> stored.writeId() == state.writeId()).isPresent()) {
      return change -> Done.done();
    }
    if (state.revision() < 1
        || !(old.isPresent() ? follows(state, old.get()) : mayBeFirst(state))) {
      throw new SequenceConflict(
          "Revision "
              + state.revision()
              + " of "
              + persistenceId
              + " was not stored, because it does not follow the stored revision "
              + head.revision()
              + ". Another writer uses the same persistence id, or revisions were deleted or"
              + " lost.");
    }
    return change -> {
      // Delete the old revision's index entries and payload pieces. A state has only one entry in
      // each index, at the offset of its last change.
      old.ifPresent(stored -> stored.dependentKeys(persistenceId).forEach(change::delete));
      put(request, old, change);
      // The head record has a flag that says whether the entity exists, and a write normally sets
      // it. A tombstone that a migration copies from another store does not set it, because an
      // entity that was deleted there must not start to exist here. Only the requests of a
      // migration have an importedOffset, which is normally the offset that the state had in the
      // other store.
      var isCopiedTombstone = state.payload().isEmpty() && request.importedOffset() != 0;
      var next = isCopiedTombstone ? head : head.existing();
      change.putHead(new Keys(persistenceId), next.withRevision(state.revision()));
      return Done.done();
    };
  }

  /**
   * Returns true if {@code state} may replace the stored revision. Normally its revision must be
   * exactly one higher.
   *
   * <p>A state may also reuse the revision of a deletion that was written by the same actor system,
   * which the upper 32 bits of the write id identify. This is needed because Pekko 1.7 reuses the
   * revision of a deletion if the actor's next command was stashed. See {@code
   * integration/findings/pekko-durable-state-reuses-revision.sh}.
   */
  private static boolean follows(StateRecord state, Stored old) {
    var replacesOwnDeletion =
        old.blob().isEmpty()
            && state.payload().isPresent()
            && old.writeId() != ADMIN_WRITE_ID
            && old.writeId() >> Integer.SIZE == state.writeId() >> Integer.SIZE;
    return state.revision() == old.revision() + 1
        || (state.revision() == old.revision() && replacesOwnDeletion);
  }

  private static boolean mayBeFirst(StateRecord state) {
    return state.revision() == 1 || state.writeId() == StateRecord.MIGRATION_WRITE_ID;
  }

  static SaveState tombstone(String persistenceId, long revision, long writeId) {
    return new SaveState(
        persistenceId, new StateRecord(revision, 0, writeId, Optional.empty(), ""));
  }

  /**
   * Writes a state or a tombstone together with its index entries. A tombstone keeps the tag of the
   * old state, so that queries for that tag see the deletion.
   */
  static void put(SaveState request, Optional<Stored> old, MutationBuilder change) {
    var persistenceId = request.persistenceId();
    var state = request.state();
    var blob = state.payload().map(payload -> change.putBlob(new Keys(persistenceId), payload));
    var tag = blob.isPresent() ? state.tag() : old.map(Stored::tag).orElse(state.tag());
    var stored =
        new Stored(
            request.offsetOf(change.nextOffset()),
            state.revision(),
            change.timestampFor(state.timestamp()),
            state.writeId(),
            tag,
            blob);
    change.put(new Keys(persistenceId).state(), stored.encode());
    stored
        .indexKeys(persistenceId)
        .forEach(key -> change.put(key, FeedIndex.entry(persistenceId, state.revision())));
  }
}
