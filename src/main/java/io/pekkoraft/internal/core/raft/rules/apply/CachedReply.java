package io.pekkoraft.internal.core.raft.rules.apply;

import io.pekkoraft.RaftException.CommandFailed;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.RaftException.ResultLost;
import io.pekkoraft.internal.core.common.util.ApplicationCode.ApplicationFailure;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.CannotApplyException;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.Outcome;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * Encodes and decodes the reply that a client session caches for a command, so that a retry of the
 * command receives the same reply without being applied again (thesis §6.3).
 *
 * <p>Cached replies are stored in snapshots, so every change to the format requires a new code (the
 * first byte). In the layout below, {@code text:250} is a field of 250 bytes, and {@code 0:1} is
 * the value 0 in one byte.
 *
 * <pre>
 *   result        0:1 result                      the bytes that the codec writes
 *   failed        1:1 text:250                    the error message
 *   result lost   2:1 text:250                    applied, but the result cannot be serialized
 *   discarded                                     no bytes at all
 * </pre>
 *
 * {@code SessionTable} replaces a reply with the discarded form if the cached replies exceed their
 * total size limit. Release 0.3.0 of this library expired sessions instead, and peers still follow
 * that rule for log entries from a leader that ran that release. Under that rule, a reply must have
 * the same size on all peers, or they could disagree on which sessions exist.
 *
 * <p>A text may differ from peer to peer, for example if it contains an object's address. It is
 * therefore encoded in UTF-8 and then truncated or padded with zeros to a fixed size.
 */
final class CachedReply {
  private static final byte RESULT = 0;
  private static final byte FAILED = 1;
  private static final byte LOST = 2;
  private static final int TEXT_BYTES = 250;

  private CachedReply() {}

  static Bytes of(Outcome outcome, CommandCodec codec) {
    if (outcome.failure() != null) {
      return encodeText(FAILED, outcome.failure().getMessage());
    }
    try {
      var result = codec.encodeResult(outcome.result(), outcome.commandType());
      return Bytes.wrap(
          ByteBuffer.allocate(1 + result.size()).put(RESULT).put(result.buffer()).array());
    } catch (ApplicationFailure e) {
      if (!e.isDeterministic()) {
        throw new CannotApplyException(
            "The command's result can't be serialized: " + e.getMessage(), e);
      }
      return encodeText(
          LOST,
          e.getCause() instanceof CommandCodec.ChangedValueException changed
              ? "The command took effect, but its result " + changed.getMessage()
              : lostResult(outcome));
    }
  }

  /**
   * Returns the error message for a command whose result cannot be serialized. The message omits
   * the cause, because the cause does not fit into the fixed-size text of a cached reply.
   */
  private static String lostResult(Outcome outcome) {
    return "The command took effect, but its result of the class "
        + outcome.result().getClass().getName()
        + " can't be serialized.";
  }

  /**
   * Returns the outcome to send to the client when a command has just been applied and {@code
   * reply} has been cached for it. A failure is returned in its cached form, so that the first
   * attempt and a retry receive the same reply. If the result could not be serialized, this first
   * reply additionally includes the cause.
   */
  static Outcome firstOutcome(Outcome outcome, Bytes reply, CommandCodec codec) {
    if (code(reply) == LOST) {
      try {
        codec.encodeResult(outcome.result(), outcome.commandType());
      } catch (ApplicationFailure e) {
        return new Outcome(null, new ResultLost(lostResult(outcome) + " Cause: " + e.getMessage()));
      }
    }
    return code(reply) == RESULT ? outcome : outcome(reply, codec);
  }

  private static Bytes encodeText(byte code, String text) {
    var bytes = text.getBytes(StandardCharsets.UTF_8);
    var end = Math.min(bytes.length, TEXT_BYTES);
    while (end < bytes.length && isUtf8Continuation(bytes[end])) {
      end--;
    }
    return Bytes.wrap(ByteBuffer.allocate(1 + TEXT_BYTES).put(code).put(bytes, 0, end).array());
  }

  private static boolean isUtf8Continuation(byte next) {
    return (next & 0xC0) == 0x80;
  }

  private static byte code(Bytes reply) {
    return reply.array()[reply.offset()];
  }

  static Outcome outcome(Bytes reply, CommandCodec codec) {
    if (reply.size() == 0) {
      return new Outcome(
          null,
          new OutcomeUnknown(
              "The command was applied before, but the group has discarded its reply, because the"
                  + " cached replies exceeded 64 MiB. Let commands return smaller results."));
    }
    var rest = new Bytes(reply.array(), reply.offset() + 1, reply.size() - 1);
    return switch (code(reply)) {
      case RESULT -> decodeResult(rest, codec);
      case FAILED -> new Outcome(null, new CommandFailed(decodeText(rest), null));
      case LOST -> new Outcome(null, new ResultLost(decodeText(rest)));
      default ->
          throw new IllegalArgumentException(
              "A cached reply has the unknown code "
                  + code(reply)
                  + ". If a newer version of Pekko Raft wrote it, run this peer with that"
                  + " version.");
    };
  }

  /**
   * Deserializes a cached result. If that fails, the client receives {@code ResultLost} and the
   * peer keeps running, because the decoded result is only a reply to the client and not part of
   * the state.
   */
  private static Outcome decodeResult(Bytes result, CommandCodec codec) {
    try {
      return new Outcome(codec.decodeResult(result), null);
    } catch (Exception e) {
      return new Outcome(
          null,
          new ResultLost("The command took effect, but its result can't be deserialized: " + e));
    }
  }

  private static String decodeText(Bytes padded) {
    var bytes = padded.toArray();
    var end = bytes.length;
    while (end > 0 && bytes[end - 1] == 0) {
      end--;
    }
    return new String(bytes, 0, end, StandardCharsets.UTF_8);
  }
}
