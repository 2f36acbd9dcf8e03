package io.pekkoraft.internal.eventstore.scrub;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.eventstore.RecordInput;
import io.pekkoraft.internal.eventstore.RecordOutput;
import io.pekkoraft.internal.eventstore.replica.PinnedView.Digest;

/** The messages with which a node asks another for a digest of its data. */
final class DigestFormat {
  static final String SERVICE = "raft-scrub/1";

  private DigestFormat() {}

  sealed interface Request {}

  /** Pins a replica. The reply is {@link Pinned}. */
  record Pin(String group, PeerId peer) implements Request {}

  /** Reads and closes a pinned view. The reply is a {@link Digest}. */
  record Read(long view, long batch, Bytes from) implements Request {}

  record Pinned(long view, long groupId, long lastBatch, boolean isCopy) {}

  static byte[] write(Pin pin) {
    return new RecordOutput().flag(true).text(pin.group()).text(pin.peer().value()).toArray();
  }

  static byte[] write(Read read) {
    return new RecordOutput()
        .flag(false)
        .number(read.view())
        .number(read.batch())
        .bytes(read.from())
        .toArray();
  }

  static byte[] write(Pinned pinned) {
    return new RecordOutput()
        .number(pinned.view())
        .number(pinned.groupId())
        .number(pinned.lastBatch())
        .flag(pinned.isCopy())
        .toArray();
  }

  static byte[] write(Digest digest) {
    return new RecordOutput()
        .number(digest.checksum())
        .number(digest.cost())
        .optional(digest.nextKey(), RecordOutput::bytes)
        .toArray();
  }

  static Request request(byte[] bytes) {
    var in = new RecordInput(bytes);
    return in.flag()
        ? new Pin(in.text(), PeerId.of(in.text()))
        : new Read(in.number(), in.number(), in.bytes());
  }

  static Pinned pinned(byte[] bytes) {
    var in = new RecordInput(bytes);
    return new Pinned(in.number(), in.number(), in.number(), in.flag());
  }

  static Digest digest(byte[] bytes) {
    var in = new RecordInput(bytes);
    return new Digest(in.integer(), in.integer(), in.optional(RecordInput::bytes));
  }
}
