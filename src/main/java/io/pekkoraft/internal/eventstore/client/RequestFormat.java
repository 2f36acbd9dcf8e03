package io.pekkoraft.internal.eventstore.client;

import io.pekkoraft.internal.eventstore.EventPage;
import io.pekkoraft.internal.eventstore.EventRequest;
import io.pekkoraft.internal.eventstore.EventRequest.Append;
import io.pekkoraft.internal.eventstore.EventRequest.DeleteEntity;
import io.pekkoraft.internal.eventstore.EventRequest.DeleteEvents;
import io.pekkoraft.internal.eventstore.EventRequest.DeleteSnapshots;
import io.pekkoraft.internal.eventstore.EventRequest.DeleteState;
import io.pekkoraft.internal.eventstore.EventRequest.Describe;
import io.pekkoraft.internal.eventstore.EventRequest.Fetch;
import io.pekkoraft.internal.eventstore.EventRequest.IdRequest;
import io.pekkoraft.internal.eventstore.EventRequest.ListIds;
import io.pekkoraft.internal.eventstore.EventRequest.ListTypes;
import io.pekkoraft.internal.eventstore.EventRequest.LoadSnapshot;
import io.pekkoraft.internal.eventstore.EventRequest.LoadState;
import io.pekkoraft.internal.eventstore.EventRequest.Purge;
import io.pekkoraft.internal.eventstore.EventRequest.Replay;
import io.pekkoraft.internal.eventstore.EventRequest.SaveSnapshot;
import io.pekkoraft.internal.eventstore.EventRequest.SaveState;
import io.pekkoraft.internal.eventstore.IdSummary;
import io.pekkoraft.internal.eventstore.RecordInput;
import io.pekkoraft.internal.eventstore.RecordOutput;
import io.pekkoraft.internal.eventstore.SequenceConflict;
import io.pekkoraft.internal.eventstore.SnapshotCriteria;
import io.pekkoraft.internal.eventstore.SnapshotRecord;
import io.pekkoraft.internal.eventstore.StateRecord;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.apache.pekko.Done;

/**
 * Requests and their results between nodes. A request begins with the position of its kind in
 * {@link #KINDS}, so new kinds are added at the end, and existing ones never change.
 */
public final class RequestFormat {
  private record Format<T>(BiConsumer<RecordOutput, T> write, Function<RecordInput, T> read) {
    Format<Optional<T>> optional() {
      return new Format<>((out, value) -> out.optional(value, write), in -> in.optional(read));
    }

    Format<List<T>> list() {
      return new Format<>((out, values) -> out.list(values, write), in -> in.list(read));
    }
  }

  private record Kind<Q extends EventRequest<R>, R>(
      Class<Q> type,
      BiConsumer<RecordOutput, Q> write,
      Function<RecordInput, Q> read,
      Format<R> result) {}

  private static final Format<Done> DONE = new Format<>((out, done) -> {}, in -> Done.done());
  private static final Format<IdSummary> SUMMARY =
      new Format<>(
          (out, id) ->
              out.text(id.persistenceId())
                  .number(id.highestSequenceNr())
                  .number(id.revision())
                  .flag(id.exists()),
          in -> new IdSummary(in.text(), in.number(), in.number(), in.flag()));
  private static final Format<EventPage> PAGE =
      new Format<>(
          (out, page) ->
              out.list(page.events(), RecordOutput::event)
                  .flag(page.hasMore())
                  .number(page.highestSequenceNr())
                  .number(page.deletedTo())
                  .number(page.erasedAt()),
          in ->
              new EventPage(
                  in.list(RecordInput::event), in.flag(), in.number(), in.number(), in.number()));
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
  private static final Format<SnapshotCriteria> CRITERIA =
      new Format<>(
          (out, criteria) ->
              out.number(criteria.minSequenceNr())
                  .number(criteria.maxSequenceNr())
                  .number(criteria.minTimestamp())
                  .number(criteria.maxTimestamp()),
          in -> new SnapshotCriteria(in.number(), in.number(), in.number(), in.number()));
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

  /** The requests that leave their node. The others come only from beside the writer. */
  private static final List<Kind<?, ?>> KINDS =
      List.of(
          new Kind<>(
              Append.class,
              (out, append) ->
                  id(out, append)
                      .number(append.expectedSequenceNr())
                      .list(append.events(), RecordOutput::event),
              in -> new Append(in.text(), in.number(), in.list(RecordInput::event)),
              DONE),
          new Kind<>(Describe.class, RequestFormat::id, in -> new Describe(in.text()), SUMMARY),
          new Kind<>(
              Replay.class,
              (out, replay) ->
                  id(out, replay)
                      .number(replay.fromSequenceNr())
                      .number(replay.toSequenceNr())
                      .number(replay.max()),
              in -> new Replay(in.text(), in.number(), in.number(), in.number()),
              PAGE),
          new Kind<>(
              LoadSnapshot.class,
              (out, load) -> CRITERIA.write.accept(id(out, load), load.criteria()),
              in -> new LoadSnapshot(in.text(), CRITERIA.read.apply(in)),
              SNAPSHOT.optional()),
          new Kind<>(
              SaveSnapshot.class,
              (out, save) -> SNAPSHOT.write.accept(id(out, save), save.snapshot()),
              in -> new SaveSnapshot(in.text(), SNAPSHOT.read.apply(in)),
              DONE),
          new Kind<>(
              DeleteSnapshots.class,
              (out, delete) -> CRITERIA.write.accept(id(out, delete), delete.criteria()),
              in -> new DeleteSnapshots(in.text(), CRITERIA.read.apply(in)),
              DONE),
          new Kind<>(
              DeleteEvents.class,
              (out, delete) -> id(out, delete).number(delete.toSequenceNr()),
              in -> new DeleteEvents(in.text(), in.number()),
              DONE),
          new Kind<>(
              DeleteEntity.class,
              (out, delete) -> id(out, delete).number(delete.expectedSequenceNr()),
              in -> new DeleteEntity(in.text(), in.number()),
              new Format<Long>(RecordOutput::number, RecordInput::number)),
          new Kind<>(
              Purge.class,
              RequestFormat::id,
              in -> new Purge(in.text()),
              new Format<Boolean>(RecordOutput::flag, RecordInput::flag)),
          new Kind<>(
              LoadState.class, RequestFormat::id, in -> new LoadState(in.text()), STATE.optional()),
          new Kind<>(
              SaveState.class,
              (out, save) -> STATE.write.accept(id(out, save), save.state()),
              in -> new SaveState(in.text(), STATE.read.apply(in)),
              DONE),
          new Kind<>(
              DeleteState.class,
              (out, delete) -> id(out, delete).number(delete.revision()).number(delete.writeId()),
              in -> new DeleteState(in.text(), in.number(), in.number()),
              DONE),
          new Kind<>(
              ListIds.class,
              (out, list) ->
                  out.number(list.slice())
                      .number(list.lastSlice())
                      .text(list.prefix())
                      .text(list.after())
                      .number(list.limit()),
              in -> new ListIds(in.integer(), in.integer(), in.text(), in.text(), in.integer()),
              SUMMARY.list()),
          new Kind<>(
              Fetch.class,
              FeedFormat::writeFetch,
              FeedFormat::readFetch,
              new Format<>(FeedFormat::writePage, FeedFormat::readPage)),
          new Kind<>(
              ListTypes.class,
              (out, list) -> out.number(list.slice()).number(list.lastSlice()),
              in -> new ListTypes(in.integer(), in.integer()),
              new Format<String>(RecordOutput::text, RecordInput::text).list()));

  private RequestFormat() {}

  public static <R> byte[] writeRequest(EventRequest<R> request) {
    var out = new RecordOutput().number(positionOf(request));
    kindOf(request).write.accept(out, request);
    return out.toArray();
  }

  public static EventRequest<?> readRequest(byte[] bytes) {
    var in = new RecordInput(bytes);
    return KINDS.get(in.integer()).read.apply(in);
  }

  public static <R> byte[] writeResult(EventRequest<R> request, R result) {
    var out = new RecordOutput().flag(true);
    kindOf(request).result.write.accept(out, result);
    return out.toArray();
  }

  /** The transport carries the other failures. */
  public static byte[] writeConflict(SequenceConflict conflict) {
    return new RecordOutput().flag(false).text(conflict.getMessage()).toArray();
  }

  /**
   * @throws SequenceConflict if that is the reply
   */
  public static <R> R readResult(EventRequest<R> request, byte[] bytes) {
    var in = new RecordInput(bytes);
    if (!in.flag()) {
      throw new SequenceConflict(in.text());
    }
    return kindOf(request).result.read.apply(in);
  }

  private static RecordOutput id(RecordOutput out, IdRequest<?> request) {
    return out.text(request.persistenceId());
  }

  @SuppressWarnings("unchecked") // The kind is that of the request's class.
  private static <R> Kind<EventRequest<R>, R> kindOf(EventRequest<R> request) {
    return (Kind<EventRequest<R>, R>) KINDS.get(positionOf(request));
  }

  private static int positionOf(EventRequest<?> request) {
    for (var position = 0; position < KINDS.size(); position++) {
      if (KINDS.get(position).type == request.getClass()) {
        return position;
      }
    }
    throw new IllegalArgumentException(request + " can't be sent to another node.");
  }
}
