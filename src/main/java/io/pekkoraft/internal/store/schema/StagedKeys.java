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
 * The keys of a change that no reader sees before the change's last step: events above the head
 * with their index entries, and the pieces of blobs. If they need batches of their own, a mark
 * precedes them, and the last step deletes it. So the data is valid after any batch, and the next
 * writer removes what a mark still names.
 */
public final class StagedKeys {
  private final Keys keys;
  private final int maxStepBytes;
  private final List<Part> parts = new ArrayList<>();
  private final List<Blob> blobs = new ArrayList<>();
  private long bytes;

  /**
   * Mutations that stay together. They may be encoded only when their batch is proposed, which
   * spreads the work, and spares a copy of the whole change.
   *
   * @param encode must not throw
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

  /** Stores each of these mutations as the value of one piece. */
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
   * Returns the steps of the change. The list encodes a step when it is read. A change that fits
   * one step is atomic by itself, and needs no mark.
   */
  List<Mutations> stepsEndingWith(Mutations.Builder last) {
    if (bytes + last.size() <= maxStepBytes) {
      add(Part.of(last.build()));
      return List.of(encode(parts));
    }
    var mark =
        new RecordOutput()
            .list(blobs, (out, blob) -> out.number(blob.number()).number(blob.pieces()));
    // First, so that no key of the change can be stored without the mark that leads to it.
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
   * The steps that delete all unfinished changes. A mark goes last, so they may be interrupted.
   * They must precede any append, whose head would otherwise make the leftover events and their
   * index entries visible.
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
                  .list(
                      in ->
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
