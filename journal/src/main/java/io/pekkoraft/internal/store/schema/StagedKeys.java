package io.pekkoraft.internal.store.schema;

import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.replica.ReadHandle;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;

/**
 * Lets a change be written atomically even if it is larger than one Raft command. A <em>change</em>
 * consists of the mutations (puts and deletes of database keys) of one request for one persistence
 * id. It is written in one or more <em>steps</em>, each of which fits into a Raft command (see
 * {@link MutationBuilder}).
 *
 * <p>This class collects the <em>staged</em> keys, which no reader can see before the last step.
 * These are events above the highest sequence number in the id's head record ({@link EntityHead}),
 * the index entries through which queries find such events, and the pieces of {@link Blob}s, such
 * as large payloads. For example, a large append writes its events in several steps, and the last
 * step makes them visible by updating the head record.
 *
 * <p>If a change needs several steps, the first step writes a <em>staging mark</em>, which records
 * that the id has an unfinished change, and the last step deletes the mark. If the Raft group's
 * leader changes before the last step, the group's next writer (the actor that proposes the group's
 * writes on the new leader's node) finds the mark and deletes the leftover keys with {@link
 * #cleanup}.
 */
public final class StagedKeys {
  private final Keys keys;
  private final int maxStepBytes;
  private final List<Part> parts = new ArrayList<>();
  private final List<Blob> blobs = new ArrayList<>();
  private long bytes;

  /**
   * Mutations that must be written in the same step. Their encoding can be deferred until that step
   * is proposed, which spreads out the work and avoids holding a second copy of the whole change in
   * memory.
   *
   * @param maxBytes an upper bound for the size of the encoded mutations
   * @param encode produces the mutations, and must not throw
   */
  record Part(int maxBytes, Supplier<Mutations> encode) {
    static Part of(Mutations encoded) {
      return new Part(encoded.size(), () -> encoded);
    }
  }

  StagedKeys(Keys keys, int maxStepBytes) {
    this.keys = keys;
    this.maxStepBytes = maxStepBytes;
  }

  long bytes() {
    return bytes;
  }

  void add(Part part) {
    requireFit(part.maxBytes(), maxStepBytes);
    parts.add(part);
    bytes += part.maxBytes();
  }

  void addPieces(Blob blob, Bytes content) {
    blobs.add(blob);
    var pieceKeys = blob.pieceKeys();
    for (var index = 0; index < pieceKeys.size(); index++) {
      var key = pieceKeys.get(index);
      var from = content.offset() + index * Blob.PIECE_BYTES;
      var to = Math.min(from + Blob.PIECE_BYTES, content.offset() + content.size());
      add(
          new Part(
              Mutations.OVERHEAD + key.length + to - from,
              () ->
                  Mutations.builder()
                      .put(key, Arrays.copyOfRange(content.array(), from, to))
                      .build()));
    }
  }

  /**
   * Stages a blob that serves as a redo log. Each element of {@code contents} is encoded and stored
   * as the value of one piece.
   *
   * <p>This change only stores these mutations, and does not apply them. After the change has
   * committed, the caller reads the pieces and applies their mutations in further Raft commands. A
   * caller needs this for mutations that overwrite visible keys, because such keys cannot be
   * staged.
   */
  public void addPieces(Blob blob, List<Mutations> contents) {
    blobs.add(blob);
    var pieceKeys = blob.pieceKeys().iterator();
    for (var content : contents) {
      var key = pieceKeys.next();
      add(
          new Part(
              Mutations.OVERHEAD + key.length + content.size(),
              () -> Mutations.builder().put(key, content.bytes().toArray()).build()));
    }
  }

  /**
   * Returns the steps of the change, which consist of the staged keys followed by the mutations in
   * {@code last}. If there are several steps, the list encodes each step when that step is read. A
   * change that fits into one step is atomic by itself, and needs no staging mark.
   */
  List<Mutations> stepsEndingWith(Mutations.Builder last) {
    if (bytes + last.size() <= maxStepBytes) {
      add(Part.of(last.build()));
      return List.of(encode(parts));
    }
    var mark =
        new RecordOutput()
            .list(blobs, (out, blob) -> out.number(blob.number()).number(blob.pieces()));
    // Write the staging mark first, so that no staged key can be stored without the mark through
    // which the cleanup finds it.
    parts.add(0, Part.of(Mutations.builder().put(keys.stagingMark(), mark.toArray()).build()));
    add(Part.of(last.delete(keys.stagingMark()).build()));
    var steps = packed();
    return new AbstractList<>() {
      @Override
      public Mutations get(int index) {
        return encode(steps.get(index));
      }

      @Override
      public int size() {
        return steps.size();
      }
    };
  }

  private List<List<Part>> packed() {
    var steps = new ArrayList<List<Part>>();
    var room = 0;
    for (var part : parts) {
      if (part.maxBytes() > room) {
        steps.add(new ArrayList<>());
        room = maxStepBytes;
      }
      steps.get(steps.size() - 1).add(part);
      room -= part.maxBytes();
    }
    return steps;
  }

  private static Mutations encode(List<Part> parts) {
    var bytes = 0;
    for (var part : parts) {
      bytes += part.maxBytes();
    }
    var step = Mutations.builder(bytes);
    parts.forEach(part -> step.addAll(part.encode().get()));
    return step.build();
  }

  static void requireFit(int bytes, int maxStepBytes) {
    if (bytes > maxStepBytes) {
      throw new CommandRefused(
          CommandRefused.Reason.TOO_LARGE,
          "A record needs "
              + bytes
              + " bytes with its tags and metadata, but only "
              + maxStepBytes
              + " fit into a Raft command. Use fewer tags or less metadata, or raise"
              + " pekko-raft.proposals.max-command-size.");
    }
  }

  /**
   * Returns the steps that delete the staged keys of all unfinished changes. Each staging mark is
   * deleted after the keys that it refers to, so the cleanup can safely be interrupted. The steps
   * must be written before any append, because the append's new head record would otherwise make
   * the leftover events and their index entries visible.
   */
  static List<Mutations> cleanup(ReadHandle handle) {
    var steps = new ArrayList<Mutations>();
    handle.scan(
        Keys.STAGING_MARKS,
        Keys.endOf(Keys.STAGING_MARKS),
        (mark, blobs) -> {
          var id = Keys.idOf(mark);
          var keys = new Keys(id);
          handle.scan(
              Keys.after(keys.event(EntityHead.read(handle, id).highest())),
              Keys.after(keys.event(Long.MAX_VALUE)),
              (key, event) ->
                  steps.add(
                      deletionOf(EventRules.Stored.decode(event).indexKeys(id))
                          .delete(key)
                          .build()));
          steps.addAll(
              new RecordInput(blobs)
                  .list(in ->
                      deletionOf(Keys.pieces(Keys.sliceOf(mark), in.number(), in.integer()))
                          .build()));
          return steps.add(Mutations.builder().delete(mark).build());
        });
    return steps;
  }

  private static Mutations.Builder deletionOf(List<byte[]> keys) {
    var deletion = Mutations.builder();
    keys.forEach(deletion::delete);
    return deletion;
  }
}
