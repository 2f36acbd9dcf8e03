package io.pekkoraft.internal.store.client;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.module.SimpleModule;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.core.raft.serialization.RaftCbor;
import io.pekkoraft.internal.core.transport.request.SerializedRaftException;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.DeleteEntity;
import io.pekkoraft.internal.store.EventRequest.DeleteEvents;
import io.pekkoraft.internal.store.EventRequest.DeleteSnapshots;
import io.pekkoraft.internal.store.EventRequest.DeleteState;
import io.pekkoraft.internal.store.EventRequest.Describe;
import io.pekkoraft.internal.store.EventRequest.Fetch;
import io.pekkoraft.internal.store.EventRequest.FindTime;
import io.pekkoraft.internal.store.EventRequest.Inspect;
import io.pekkoraft.internal.store.EventRequest.ListIds;
import io.pekkoraft.internal.store.EventRequest.ListNamespaces;
import io.pekkoraft.internal.store.EventRequest.LoadSnapshot;
import io.pekkoraft.internal.store.EventRequest.LoadState;
import io.pekkoraft.internal.store.EventRequest.Prune;
import io.pekkoraft.internal.store.EventRequest.Purge;
import io.pekkoraft.internal.store.EventRequest.Recover;
import io.pekkoraft.internal.store.EventRequest.ReplaceEvent;
import io.pekkoraft.internal.store.EventRequest.Replay;
import io.pekkoraft.internal.store.EventRequest.ResetNumbers;
import io.pekkoraft.internal.store.EventRequest.SaveSnapshot;
import io.pekkoraft.internal.store.EventRequest.SaveState;
import io.pekkoraft.internal.store.EventRequest.Undelete;
import io.pekkoraft.internal.store.EventRequest.Watch;
import io.pekkoraft.internal.store.ImportRequests.ImportHead;
import io.pekkoraft.internal.store.ImportRequests.ImportProjection;
import io.pekkoraft.internal.store.ImportRequests.ImportSlice;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.ProjectionRequests.Backfill;
import io.pekkoraft.internal.store.ProjectionRequests.ChangeConsent;
import io.pekkoraft.internal.store.ProjectionRequests.ChangeRebuild;
import io.pekkoraft.internal.store.ProjectionRequests.ClaimSlices;
import io.pekkoraft.internal.store.ProjectionRequests.Clear;
import io.pekkoraft.internal.store.ProjectionRequests.Commit;
import io.pekkoraft.internal.store.ProjectionRequests.FindBacklog;
import io.pekkoraft.internal.store.ProjectionRequests.FindDeletions;
import io.pekkoraft.internal.store.ProjectionRequests.ListProjections;
import io.pekkoraft.internal.store.ProjectionRequests.LocateEvent;
import io.pekkoraft.internal.store.ProjectionRequests.OrderSkip;
import io.pekkoraft.internal.store.ProjectionRequests.ReadProjection;
import io.pekkoraft.internal.store.ProjectionRequests.ReadRows;
import io.pekkoraft.internal.store.ProjectionRequests.ReadSkips;
import io.pekkoraft.internal.store.ProjectionRequests.RecordGap;
import io.pekkoraft.internal.store.ProjectionRequests.Register;
import io.pekkoraft.internal.store.ProjectionRequests.RollBack;
import io.pekkoraft.internal.store.ProjectionRequests.SampleRows;
import io.pekkoraft.internal.store.ProjectionRequests.ScanRows;
import io.pekkoraft.internal.store.ProjectionRequests.SetPaused;
import io.pekkoraft.internal.store.ProjectionRequests.Transaction;
import io.pekkoraft.internal.store.ProjectionRequests.WatchProjection;
import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.internal.store.Sender;
import io.pekkoraft.internal.store.SequenceConflict;
import io.pekkoraft.internal.store.SweepRequests.ReadHeld;
import java.io.IOException;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.apache.pekko.Done;
import org.jspecify.annotations.Nullable;

/**
 * Requests and their results between nodes. A request begins with the manifest of its kind, whose
 * format never changes, and with its sender. An append, rows and the page of a fetch are coded by
 * hand, because they are the hot paths. All else is CBOR.
 *
 * <p>Events and payloads are not part of the CBOR. They follow it as <em>attachments</em>, in their
 * order, because Jackson would copy them, and a snapshot may have 72 MiB.
 */
public final class RequestFormat {
  private static final ObjectMapper CBOR =
      RaftCbor.recordMapper()
          .enable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          .registerModule(attached(Payload.class, RecordOutput::payload, RecordInput::payload))
          .registerModule(
              attached(Transaction.class, RowFormat::writeTransaction, RowFormat::readTransaction))
          .registerModule(attached(EventRecord.class, RecordOutput::event, RecordInput::event));

  /** The Jackson attribute with the output or input of the attachments. */
  private static final String ATTACHMENTS = "attachments";

  private record Format<T>(BiConsumer<RecordOutput, T> write, Function<RecordInput, T> read) {}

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
                  .list(append.importedOffsets(), RecordOutput::number),
          in ->
              new Append(
                  in.text(),
                  in.number(),
                  in.list(RecordInput::event),
                  in.list(RecordInput::number)));

  /** All kinds of requests. A test fails if one is missing. */
  private static final List<Kind<?, ?>> KINDS =
      List.of(
          new Kind<>("append/2", Append.class, APPEND, DONE),
          new Kind<>("recover/3", Recover.class),
          new Kind<>("replay/2", Replay.class),
          new Kind<>(
              "fetch/2", Fetch.class, new Format<>(FeedFormat::writePage, FeedFormat::readPage)),
          new Kind<>("find-time/2", FindTime.class),
          new Kind<>("watch/1", Watch.class),
          new Kind<>("describe/1", Describe.class),
          new Kind<>("load-snapshot/3", LoadSnapshot.class),
          new Kind<>("save-snapshot/4", SaveSnapshot.class, DONE),
          new Kind<>("delete-snapshots/2", DeleteSnapshots.class, DONE),
          new Kind<>("delete-events/2", DeleteEvents.class, DONE),
          new Kind<>("delete-entity/3", DeleteEntity.class),
          new Kind<>("reset-numbers/2", ResetNumbers.class, DONE),
          new Kind<>("prune/2", Prune.class, DONE),
          new Kind<>("inspect/2", Inspect.class),
          new Kind<>("replace-event/3", ReplaceEvent.class, DONE),
          new Kind<>("undelete/2", Undelete.class, DONE),
          new Kind<>("purge/1", Purge.class),
          new Kind<>("sweep/1", EventRequest.Sweep.class),
          new Kind<>("read-held/1", ReadHeld.class),
          new Kind<>("load-state/3", LoadState.class),
          new Kind<>("save-state/3", SaveState.class, DONE),
          new Kind<>("delete-state/2", DeleteState.class, DONE),
          new Kind<>("list-ids/1", ListIds.class),
          new Kind<>("list-namespaces/1", ListNamespaces.class),
          new Kind<>("register-projection/2", Register.class),
          new Kind<>("claim-slices/1", ClaimSlices.class, DONE),
          new Kind<>("commit-projection/2", Commit.class),
          new Kind<>("backfill-indexes/1", Backfill.class),
          new Kind<>("pause-projection/1", SetPaused.class),
          new Kind<>("rebuild-view/1", ChangeRebuild.class),
          new Kind<>("roll-back-view/1", RollBack.class, DONE),
          new Kind<>("clear-projection/1", Clear.class, DONE),
          new Kind<>("read-projection/2", ReadProjection.class),
          new Kind<>("watch-projection/2", WatchProjection.class),
          new Kind<>("find-backlog/1", FindBacklog.class),
          new Kind<>("locate-event/1", LocateEvent.class),
          new Kind<>("list-projections/2", ListProjections.class),
          new Kind<>("record-gap/1", RecordGap.class, DONE),
          new Kind<>("change-consent/1", ChangeConsent.class, DONE),
          new Kind<>("find-deletions/2", FindDeletions.class),
          new Kind<>(
              "read-rows/2",
              ReadRows.class,
              new Format<>(RowFormat::writePage, RowFormat::readPage)),
          new Kind<>("order-skip/1", OrderSkip.class),
          new Kind<>("read-skips/1", ReadSkips.class),
          new Kind<>(
              "scan-rows/2",
              ScanRows.class,
              new Format<>(RowFormat::writeScans, RowFormat::readScans),
              new Format<>(
                  (out, pages) -> out.list(pages, RowFormat::writePage),
                  in -> in.list(RowFormat::readPage))),
          new Kind<>("sample-rows/2", SampleRows.class),
          new Kind<>("import-slice/2", ImportSlice.class, DONE),
          new Kind<>("import-head/1", ImportHead.class, DONE),
          new Kind<>("import-projection/2", ImportProjection.class, DONE));

  private RequestFormat() {}

  static List<Class<?>> types() {
    return KINDS.stream().<Class<?>>map(Kind::type).toList();
  }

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
    return new Format<>(
        RequestFormat::writeCbor,
        in -> RaftCbor.read(CBOR.readerFor(type).withAttribute(ATTACHMENTS, in), in.bytes()));
  }

  private static void writeCbor(RecordOutput out, Object value) {
    var attachments = new RecordOutput();
    try {
      var cbor = CBOR.writer().withAttribute(ATTACHMENTS, attachments).writeValueAsBytes(value);
      out.bytes(Bytes.wrap(cbor)).append(attachments);
    } catch (JsonProcessingException e) {
      throw new CommandRefused(
          CommandRefused.Reason.NOT_SERIALIZABLE,
          "A name is not valid Unicode: " + e.getOriginalMessage());
    }
  }

  /** Makes the values of a type attachments. The CBOR has {@code true} in their place. */
  private static <T> SimpleModule attached(
      Class<T> type, BiConsumer<RecordOutput, T> write, Function<RecordInput, T> read) {
    return new SimpleModule(type.getName())
        .addSerializer(
            type,
            new JsonSerializer<T>() {
              @Override
              public void serialize(T value, JsonGenerator cbor, SerializerProvider context)
                  throws IOException {
                write.accept((RecordOutput) context.getAttribute(ATTACHMENTS), value);
                cbor.writeBoolean(true);
              }
            })
        .addDeserializer(
            type,
            new JsonDeserializer<T>() {
              @Override
              public T deserialize(JsonParser cbor, DeserializationContext context)
                  throws IOException {
                cbor.getBooleanValue(); // Refuses anything but a placeholder.
                return read.apply((RecordInput) context.getAttribute(ATTACHMENTS));
              }
            });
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
