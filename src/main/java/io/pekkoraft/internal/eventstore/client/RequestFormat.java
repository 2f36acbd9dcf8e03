package io.pekkoraft.internal.eventstore.client;

import com.fasterxml.jackson.annotation.JsonAutoDetect.Visibility;
import com.fasterxml.jackson.annotation.PropertyAccessor;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.common.util.PrintableText;
import io.pekkoraft.internal.eventstore.EventPage;
import io.pekkoraft.internal.eventstore.EventRequest;
import io.pekkoraft.internal.eventstore.EventRequest.Append;
import io.pekkoraft.internal.eventstore.EventRequest.DeleteEntity;
import io.pekkoraft.internal.eventstore.EventRequest.DeleteEvents;
import io.pekkoraft.internal.eventstore.EventRequest.DeleteSnapshots;
import io.pekkoraft.internal.eventstore.EventRequest.DeleteState;
import io.pekkoraft.internal.eventstore.EventRequest.Describe;
import io.pekkoraft.internal.eventstore.EventRequest.Fetch;
import io.pekkoraft.internal.eventstore.EventRequest.FindTime;
import io.pekkoraft.internal.eventstore.EventRequest.ListIds;
import io.pekkoraft.internal.eventstore.EventRequest.ListTypes;
import io.pekkoraft.internal.eventstore.EventRequest.LoadSnapshot;
import io.pekkoraft.internal.eventstore.EventRequest.LoadState;
import io.pekkoraft.internal.eventstore.EventRequest.Purge;
import io.pekkoraft.internal.eventstore.EventRequest.Recover;
import io.pekkoraft.internal.eventstore.EventRequest.Replay;
import io.pekkoraft.internal.eventstore.EventRequest.SaveSnapshot;
import io.pekkoraft.internal.eventstore.EventRequest.SaveState;
import io.pekkoraft.internal.eventstore.EventRequest.Undelete;
import io.pekkoraft.internal.eventstore.EventRequest.Watch;
import io.pekkoraft.internal.eventstore.Loaded;
import io.pekkoraft.internal.eventstore.RecordInput;
import io.pekkoraft.internal.eventstore.RecordOutput;
import io.pekkoraft.internal.eventstore.Sender;
import io.pekkoraft.internal.eventstore.SequenceConflict;
import io.pekkoraft.internal.eventstore.SnapshotRecord;
import io.pekkoraft.internal.eventstore.StateRecord;
import io.pekkoraft.internal.raft.serialization.RaftCbor;
import io.pekkoraft.internal.transport.request.SerializedRaftException;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.apache.pekko.Done;
import org.jspecify.annotations.Nullable;

/**
 * Requests and their results between nodes. A request begins with the manifest of its kind, whose
 * format never changes, and with its sender. Whatever has payloads is coded by hand, so that they
 * are not copied; all else is CBOR.
 */
public final class RequestFormat {
  private static final ObjectMapper CBOR =
      RaftCbor.mapper()
          .enable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          .setVisibility(PropertyAccessor.IS_GETTER, Visibility.NONE);

  private record Format<T>(BiConsumer<RecordOutput, T> write, Function<RecordInput, T> read) {
    Format<Optional<T>> optional() {
      return new Format<>((out, value) -> out.optional(value, write), in -> in.optional(read));
    }
  }

  private record Kind<Q extends EventRequest<R>, R>(
      String manifest, Class<Q> type, Format<Q> request, Format<R> result) {
    Kind(String manifest, Class<Q> type, Format<R> result) {
      this(manifest, type, cbor(CBOR.constructType(type)), result);
    }

    /** The result has the type that the request declares. */
    Kind(String manifest, Class<Q> type) {
      this(
          manifest, type, cbor(CBOR.constructType(type).findTypeParameters(EventRequest.class)[0]));
    }
  }

  private static final Format<Done> DONE = new Format<>((out, done) -> {}, in -> Done.done());

  private static final Format<SerializedRaftException> FAILURE =
      cbor(CBOR.constructType(SerializedRaftException.class));

  private static final Format<Append> APPEND =
      new Format<>(
          (out, append) ->
              out.text(append.persistenceId())
                  .number(append.expectedSequenceNr())
                  .list(append.events(), RecordOutput::event)
                  .flag(append.repeatable())
                  .list(append.importedOffsets(), RecordOutput::number),
          in ->
              new Append(
                  in.text(),
                  in.number(),
                  in.list(RecordInput::event),
                  in.flag(),
                  in.list(RecordInput::number)));

  private static final Format<EventPage> PAGE =
      new Format<>(
          (out, page) ->
              out.list(page.events(), RecordOutput::event)
                  .list(page.offsets(), RecordOutput::number)
                  .flag(page.hasMore())
                  .number(page.highestSequenceNr())
                  .number(page.deletedTo())
                  .number(page.erasedAt()),
          in ->
              new EventPage(
                  in.list(RecordInput::event),
                  in.list(RecordInput::number),
                  in.flag(),
                  in.number(),
                  in.number(),
                  in.number()));

  private static final Format<SnapshotRecord> SNAPSHOT =
      new Format<>(
          (out, snapshot) ->
              out.number(snapshot.sequenceNr())
                  .number(snapshot.timestamp())
                  .payload(snapshot.payload())
                  .optional(snapshot.metadata(), RecordOutput::payload),
          in ->
              new SnapshotRecord(
                  in.number(), in.number(), in.payload(), in.optional(RecordInput::payload)));

  private static final Format<Loaded> LOADED =
      new Format<>(
          (out, loaded) ->
              PAGE.write.accept(out.optional(loaded.snapshot(), SNAPSHOT.write), loaded.page()),
          in -> new Loaded(in.optional(SNAPSHOT.read), PAGE.read.apply(in)));

  private static final Format<SaveSnapshot> SAVE_SNAPSHOT =
      new Format<>(
          (out, save) -> {
            SNAPSHOT.write.accept(out.text(save.persistenceId()), save.snapshot());
            out.number(save.requiredSequenceNr());
          },
          in -> new SaveSnapshot(in.text(), SNAPSHOT.read.apply(in), in.number()));

  private static final Format<StateRecord> STATE =
      new Format<>(
          (out, state) ->
              out.number(state.revision())
                  .number(state.timestamp())
                  .number(state.writeId())
                  .optional(state.payload(), RecordOutput::payload)
                  .text(state.tag()),
          in ->
              new StateRecord(
                  in.number(),
                  in.number(),
                  in.number(),
                  in.optional(RecordInput::payload),
                  in.text()));

  private static final Format<SaveState> SAVE_STATE =
      new Format<>(
          (out, save) -> {
            STATE.write.accept(out.text(save.persistenceId()), save.state());
            out.number(save.importedOffset());
          },
          in -> new SaveState(in.text(), STATE.read.apply(in), in.number()));

  private static final Format<Undelete> UNDELETE =
      new Format<>(
          (out, undelete) -> {
            out.text(undelete.persistenceId()).number(undelete.expectedSequenceNr());
            PAGE.write.accept(out, undelete.history());
            out.optional(undelete.snapshot(), SNAPSHOT.write)
                .optional(undelete.state(), STATE.write);
          },
          in ->
              new Undelete(
                  in.text(),
                  in.number(),
                  PAGE.read.apply(in),
                  in.optional(SNAPSHOT.read),
                  in.optional(STATE.read)));

  /** The requests that leave their node. The others come only from beside the writer. */
  private static final List<Kind<?, ?>> KINDS =
      List.of(
          new Kind<>("append/1", Append.class, APPEND, DONE),
          new Kind<>("recover/1", Recover.class, LOADED),
          new Kind<>("replay/1", Replay.class, PAGE),
          new Kind<>(
              "fetch/1", Fetch.class, new Format<>(FeedFormat::writePage, FeedFormat::readPage)),
          new Kind<>("find-time/1", FindTime.class),
          new Kind<>("watch/1", Watch.class),
          new Kind<>("describe/1", Describe.class),
          new Kind<>("load-snapshot/2", LoadSnapshot.class, SNAPSHOT.optional()),
          new Kind<>("save-snapshot/2", SaveSnapshot.class, SAVE_SNAPSHOT, DONE),
          new Kind<>("delete-snapshots/1", DeleteSnapshots.class, DONE),
          new Kind<>("delete-events/1", DeleteEvents.class, DONE),
          new Kind<>("delete-entity/1", DeleteEntity.class),
          new Kind<>("undelete/1", Undelete.class, UNDELETE, DONE),
          new Kind<>("purge/1", Purge.class),
          new Kind<>("load-state/2", LoadState.class, STATE.optional()),
          new Kind<>("save-state/2", SaveState.class, SAVE_STATE, DONE),
          new Kind<>("delete-state/1", DeleteState.class, DONE),
          new Kind<>("list-ids/1", ListIds.class),
          new Kind<>("list-types/1", ListTypes.class));

  private RequestFormat() {}

  record Received(Sender sender, EventRequest<?> request) {}

  static <R> void writeRequest(RecordOutput out, Sender sender, EventRequest<R> request) {
    var kind = kindOf(request);
    out.text(kind.manifest).number(sender.uid()).list(sender.evicted(), RecordOutput::number);
    kind.request.write.accept(out, request);
  }

  static Received readRequest(RecordInput in) {
    var manifest = in.text();
    for (var kind : KINDS) {
      if (kind.manifest.equals(manifest)) {
        var sender = new Sender(in.number(), in.list(RecordInput::number));
        return new Received(sender, kind.request.read.apply(in));
      }
    }
    throw new IllegalArgumentException(
        "Unknown request " + PrintableText.line(manifest) + ". Upgrade this node.");
  }

  /**
   * @param failure null after a success
   */
  @SuppressWarnings("unchecked") // The writer gives each request a result of its type.
  public static <R> void writeOutcome(
      RecordOutput out,
      EventRequest<R> request,
      @Nullable Object result,
      @Nullable Throwable failure) {
    out.flag(failure == null);
    if (failure == null) {
      kindOf(request).result.write.accept(out, (R) result);
    } else if (failure instanceof SequenceConflict) {
      out.flag(true).text(failure.getMessage());
    } else {
      FAILURE.write.accept(out.flag(false), SerializedRaftException.of(failure));
    }
  }

  public static void readOutcome(
      RecordInput in,
      EventRequest<?> request,
      BiConsumer<@Nullable Object, @Nullable Throwable> callback) {
    if (in.flag()) {
      callback.accept(kindOf(request).result.read.apply(in), null);
    } else if (in.flag()) {
      callback.accept(null, new SequenceConflict(in.text()));
    } else {
      callback.accept(null, FAILURE.read.apply(in).asException());
    }
  }

  private static <T> Format<T> cbor(JavaType type) {
    return new Format<>((out, value) -> out.bytes(toCbor(value)), in -> fromCbor(in.bytes(), type));
  }

  private static Bytes toCbor(Object value) {
    try {
      return Bytes.wrap(CBOR.writeValueAsBytes(value));
    } catch (JsonProcessingException e) {
      throw new CommandRefused(
          CommandRefused.Reason.NOT_SERIALIZABLE,
          "A name is not valid Unicode: " + e.getOriginalMessage());
    }
  }

  private static <T> T fromCbor(Bytes bytes, JavaType type) {
    try {
      return CBOR.readValue(bytes.array(), bytes.offset(), bytes.size(), type);
    } catch (IOException e) {
      throw new IllegalArgumentException(
          PrintableText.line("Malformed request or result: " + e), e);
    }
  }

  @SuppressWarnings("unchecked") // The kind is that of the request's class.
  private static <R> Kind<EventRequest<R>, R> kindOf(EventRequest<R> request) {
    for (var kind : KINDS) {
      if (kind.type == request.getClass()) {
        return (Kind<EventRequest<R>, R>) kind;
      }
    }
    throw new IllegalArgumentException(request + " can't be sent to another node.");
  }
}
