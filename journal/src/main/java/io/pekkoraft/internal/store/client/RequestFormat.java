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
import io.pekkoraft.internal.store.FeedRequests.FindBacklog;
import io.pekkoraft.internal.store.FeedRequests.FindDeletions;
import io.pekkoraft.internal.store.FeedRequests.FindSharedRemoval;
import io.pekkoraft.internal.store.FeedRequests.LocateEvent;
import io.pekkoraft.internal.store.ImportRequests.ImportHead;
import io.pekkoraft.internal.store.ImportRequests.ImportSlice;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.internal.store.RequestSender;
import io.pekkoraft.internal.store.SequenceConflict;
import io.pekkoraft.internal.store.SweepRequests.ReadHeld;
import io.pekkoraft.internal.store.WaitRequests.WatchWaits;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.apache.pekko.Done;
import org.jspecify.annotations.Nullable;

/**
 * The wire format of the event store's requests and their results between nodes. A request starts
 * with a manifest, such as {@code append/2}, followed by the {@link RequestSender}. The manifest
 * identifies the kind of request, and the format that belongs to a manifest never changes. Appends
 * of events, most transfers of the rows of views (read models in the event store), and the fetches
 * and watches (long polls) of queries have handwritten formats, because they are sent very often.
 * Most other requests and results are encoded as CBOR.
 *
 * <p>Events and {@link Payload}s (serialized values of the application) are not embedded in the
 * CBOR data. They follow it as <em>attachments</em>, in the order in which they occur, because
 * Jackson would copy their bytes, and the payload of an entity's snapshot can be as large as 72
 * MiB.
 */
public final class RequestFormat {

  /**
   * The name of the Jackson attribute that holds the {@link RecordOutput} to which attachments are
   * written, or the {@link RecordInput} from which they are read.
   */
  private static final String ATTACHMENTS = "attachments";

  /** A pair of functions that write and read one type of request or result. */
  public record Format<T>(BiConsumer<RecordOutput, T> write, Function<RecordInput, T> read) {}

  private record Kind<Q extends EventRequest<R>, R>(
      String manifest, Class<Q> type, Format<Q> request, Format<R> result) {}

  /** The format of the result {@code Done}, which occupies no bytes. */
  public static final Format<Done> DONE = new Format<>((out, done) -> {}, in -> Done.done());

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
                  in.list(RecordInput::number),
                  Append.UNFENCED));

  /** The kind for an append that is fenced. Release 0.4.0 knows only the kind without a fence. */
  private static final Kind<Append, Done> FENCED_APPEND =
      new Kind<>(
          "append/3",
          Append.class,
          new Format<>(
              (out, append) -> {
                APPEND.write.accept(out, append);
                out.number(append.repairedAt());
              },
              in ->
                  new Append(
                      in.text(),
                      in.number(),
                      in.list(RecordInput::event),
                      in.list(RecordInput::number),
                      in.number())),
          DONE);

  private final List<Kind<?, ?>> kinds;

  private final Format<SerializedRaftException> failureFormat;

  private RequestFormat(Builder builder) {
    this.kinds = List.copyOf(builder.kinds);
    this.failureFormat = builder.cbor(builder.mapper.constructType(SerializedRaftException.class));
  }

  /**
   * Returns a builder in which all of the store's own kinds of requests are registered. The caller
   * adds the kinds of requests that projections use. A test fails if any kind is missing.
   */
  public static Builder builder() {
    return new Builder()
        .attachment(Payload.class, RecordOutput::payload, RecordInput::payload)
        .attachment(EventRecord.class, RecordOutput::event, RecordInput::event)
        .add(FENCED_APPEND.manifest, Append.class, FENCED_APPEND.request, DONE)
        .add("append/2", Append.class, APPEND, DONE)
        .add("recover/3", Recover.class)
        .add("replay/2", Replay.class)
        .add("fetch/4", Fetch.class, FeedFormat.FETCH, FeedFormat.PAGE)
        .add("find-time/2", FindTime.class)
        .add("watch/3", Watch.class, FeedFormat.WATCH, FeedFormat.PROGRESS)
        .add("describe/1", Describe.class)
        .add("load-snapshot/3", LoadSnapshot.class)
        .add("save-snapshot/4", SaveSnapshot.class, DONE)
        .add("delete-snapshots/2", DeleteSnapshots.class, DONE)
        .add("delete-events/2", DeleteEvents.class, DONE)
        .add("delete-entity/4", DeleteEntity.class)
        .add("reset-numbers/2", ResetNumbers.class, DONE)
        .add("prune/2", Prune.class, DONE)
        .add("inspect/2", Inspect.class)
        .add("replace-event/3", ReplaceEvent.class, DONE)
        .add("undelete/2", Undelete.class, DONE)
        .add("purge/1", Purge.class)
        .add("sweep/1", EventRequest.Sweep.class)
        .add("read-held/1", ReadHeld.class)
        .add("load-state/3", LoadState.class)
        .add("save-state/3", SaveState.class, DONE)
        .add("delete-state/2", DeleteState.class, DONE)
        .add("list-ids/1", ListIds.class)
        .add("list-namespaces/1", ListNamespaces.class)
        .add("find-backlog/2", FindBacklog.class)
        .add("locate-event/2", LocateEvent.class)
        .add("watch-waits/1", WatchWaits.class)
        .add("find-deletions/3", FindDeletions.class)
        .add("find-shared-removal/1", FindSharedRemoval.class)
        .add("import-slice/3", ImportSlice.class, DONE)
        .add("import-head/1", ImportHead.class, DONE);
  }

  /**
   * Collects the kinds of requests and their formats for a {@link RequestFormat}. This class is not
   * thread-safe.
   */
  public static final class Builder {
    private final ObjectMapper mapper =
        RaftCbor.recordMapper().enable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);
    private final List<Kind<?, ?>> kinds = new ArrayList<>();

    private Builder() {}

    /**
     * Registers a type whose values are written as attachments after the CBOR data, wherever they
     * occur in a request or result that is encoded as CBOR.
     */
    public <T> Builder attachment(
        Class<T> type, BiConsumer<RecordOutput, T> write, Function<RecordInput, T> read) {
      mapper.registerModule(attached(type, write, read));
      return this;
    }

    /**
     * Registers a kind of request for which both the request and the result are encoded as CBOR.
     */
    public <Q extends EventRequest<R>, R> Builder add(String manifest, Class<Q> type) {
      var result = mapper.constructType(type).findTypeParameters(EventRequest.class)[0];
      return add(manifest, type, cbor(result));
    }

    /**
     * Registers a kind of request that is encoded as CBOR, but whose result uses the given format.
     */
    public <Q extends EventRequest<R>, R> Builder add(
        String manifest, Class<Q> type, Format<R> result) {
      return add(manifest, type, cbor(mapper.constructType(type)), result);
    }

    /** Registers a kind of request with the given formats for the request and the result. */
    public <Q extends EventRequest<R>, R> Builder add(
        String manifest, Class<Q> type, Format<Q> request, Format<R> result) {
      kinds.add(new Kind<>(manifest, type, request, result));
      return this;
    }

    public RequestFormat build() {
      return new RequestFormat(this);
    }

    private <T> Format<T> cbor(JavaType type) {
      return new Format<>(
          this::writeCbor,
          in -> RaftCbor.read(mapper.readerFor(type).withAttribute(ATTACHMENTS, in), in.bytes()));
    }

    private void writeCbor(RecordOutput out, Object value) {
      var attachments = new RecordOutput();
      try {
        var cbor = mapper.writer().withAttribute(ATTACHMENTS, attachments).writeValueAsBytes(value);
        out.bytes(Bytes.wrap(cbor)).append(attachments);
      } catch (JsonProcessingException e) {
        throw new CommandRefused(
            CommandRefused.Reason.NOT_SERIALIZABLE,
            "A name is not valid Unicode: " + e.getOriginalMessage());
      }
    }
  }

  List<Class<?>> types() {
    return kinds.stream().<Class<?>>map(Kind::type).distinct().toList();
  }

  record Received(RequestSender sender, EventRequest<?> request) {}

  <R> void writeRequest(RecordOutput out, RequestSender sender, EventRequest<R> request) {
    var kind = kindOf(request);
    out.text(kind.manifest).number(sender.uid()).list(sender.evicted(), RecordOutput::number);
    kind.request.write.accept(out, request);
  }

  Received readRequest(RecordInput in) {
    var manifest = in.text();
    for (var kind : kinds) {
      if (kind.manifest.equals(manifest)) {
        var sender = new RequestSender(in.number(), in.list(RecordInput::number));
        return new Received(sender, kind.request.read.apply(in));
      }
    }
    throw new IllegalArgumentException(
        "Unknown request " + PrintableText.line(manifest) + ". Upgrade this node.");
  }

  /**
   * Writes the outcome of a request, which is either its result or its failure.
   *
   * @param failure the failure, or null if the request succeeded
   */
  @SuppressWarnings("unchecked") // The result of a request always has the request's result type.
  public <R> void writeOutcome(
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
      failureFormat.write.accept(out.flag(false), SerializedRaftException.of(failure));
    }
  }

  public void readOutcome(
      RecordInput in,
      EventRequest<?> request,
      BiConsumer<@Nullable Object, @Nullable Throwable> callback) {
    if (in.flag()) {
      callback.accept(kindOf(request).result.read.apply(in), null);
    } else if (in.flag()) {
      callback.accept(null, new SequenceConflict(in.text()));
    } else {
      callback.accept(null, failureFormat.read.apply(in).asException());
    }
  }

  /**
   * Returns a Jackson module that writes and reads the values of a type as attachments. The CBOR
   * data contains the placeholder {@code true} instead of each value.
   */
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
                // Throws unless the token is a boolean, as the placeholder is.
                cbor.getBooleanValue();
                return read.apply((RecordInput) context.getAttribute(ATTACHMENTS));
              }
            });
  }

  // The cast is safe, because the kind is selected by the request's class.
  @SuppressWarnings("unchecked")
  private <R> Kind<EventRequest<R>, R> kindOf(EventRequest<R> request) {
    var isFencedAppend = request instanceof Append append && append.repairedAt() != Append.UNFENCED;
    for (var kind : kinds) {
      if (kind.type == request.getClass()
          && kind.manifest.equals(FENCED_APPEND.manifest) == isFencedAppend) {
        return (Kind<EventRequest<R>, R>) kind;
      }
    }
    throw new IllegalArgumentException(request + " can't be sent to another node.");
  }
}
