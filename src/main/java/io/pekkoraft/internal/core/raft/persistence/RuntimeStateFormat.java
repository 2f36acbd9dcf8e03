package io.pekkoraft.internal.core.raft.persistence;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.core.raft.rules.apply.KnownDifferences;
import io.pekkoraft.internal.core.raft.rules.apply.NotificationBuffer;
import io.pekkoraft.internal.core.raft.rules.apply.RuntimeState;
import io.pekkoraft.internal.core.raft.rules.apply.StateQuarantine;
import io.pekkoraft.internal.core.raft.rules.log.EntryTimestamp;
import io.pekkoraft.internal.core.raft.rules.time.Timer;
import io.pekkoraft.internal.core.raft.rules.time.TimerFailures;
import io.pekkoraft.internal.core.raft.rules.time.TimerTable;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;

/**
 * Writes and reads the {@link RuntimeState} in a snapshot. The runtime state is the data that a
 * group keeps on behalf of its state machine, such as the time, the timers (commands scheduled for
 * later) and the version of the state machine. {@link SnapshotContent} embeds it in the header of
 * each snapshot.
 *
 * <p>In the layout below, the number after a field's name is its size in bytes. Three fields are
 * log indexes: {@code restored-at} (normally where the group last started over, for example after a
 * restore from a backup), {@code last-published} (the last command that published values to
 * subscribers with {@code Effect.Builder.thenPublish}) and {@code started-at} (the command that
 * started the timer).
 *
 * <p>Times are in milliseconds. The fields {@code elapsed} and {@code wall-clock} are the {@link
 * EntryTimestamp} of the last applied entry. The field {@code session-time} is the total time for
 * which the log shows that the group has had a leader. {@link RuntimeState} and {@link Timer}
 * describe the fields.
 *
 * <pre>
 *   state := legacy-rules:1 machine-version:4 restored-at:8 last-published:8
 *            elapsed:8 wall-clock:8 session-time:8 count:4 timer* extension?
 *   extension := format-version:4 quarantine count:4 outvoted* count:4 failed-timer*
 *                notifications?
 *   quarantine := 0:1 | 1:1 cause:1 equal-at:8 found-at:8 was-leader:1
 *   outvoted := peer (modified UTF-8) equal-at:8 different-at:8
 *   failed-timer := name (modified UTF-8) fired-at:8 wall-clock:8 reason (modified UTF-8)
 *   timer := name (modified UTF-8) started-at:8 deadline:8 size:4 command
 * </pre>
 *
 * The field {@code legacy-rules} is true if the rules of release 0.3.0 of this library are in
 * effect at the position of the snapshot. Commands that a leader of that release accepted must be
 * applied by these rules. Snapshots written by release 0.3.0 do not contain this field, and are
 * read as if it were true.
 *
 * <p>The {@code extension} is present from format version 10 on. Until then, the layout is that of
 * release 0.4.0, so that a rollback can read the snapshot. The {@code notifications} ({@link
 * NotificationFormat}) are present if {@code last-published} is not 0.
 *
 * <p>The highest bit of {@code started-at} is set if the timer's deadline is an instant on the wall
 * clock. Release 0.3.0 had no such timers, and never set that bit.
 */
final class RuntimeStateFormat {
  private static final long WALL_CLOCK_BIT = 1L << 63;

  private RuntimeStateFormat() {}

  static void write(RuntimeState state, DataOutputStream out) throws IOException {
    out.writeBoolean(state.hasLegacyRules());
    out.writeInt(state.version());
    out.writeLong(state.restoredAt().value());
    out.writeLong(state.lastPublished().value());
    out.writeLong(state.stamp().elapsedMillis());
    out.writeLong(state.stamp().wallMillis());
    out.writeLong(state.sessionMillis());
    out.writeInt(state.timers().size());
    for (var timer : state.timers()) {
      out.writeUTF(timer.name());
      var clockBit = timer.clock() == Timer.Clock.WALL ? WALL_CLOCK_BIT : 0;
      out.writeLong(timer.startedAt().value() | clockBit);
      out.writeLong(timer.deadlineMillis());
      SnapshotContent.writeSized(timer.command(), out);
    }
    if (state.formatVersion() >= FormatVersions.OF_0_5_0) {
      out.writeInt(state.formatVersion());
      out.writeBoolean(state.differences().own().isPresent());
      if (state.differences().own().orElse(null)
          instanceof StateQuarantine(var cause, var equalAt, var foundAt, var answeredThrough)) {
        out.writeByte(cause.ordinal());
        out.writeLong(equalAt.value());
        out.writeLong(foundAt.value());
        out.writeLong(answeredThrough.value());
      }
      out.writeInt(state.differences().outvoted().size());
      for (var outvoted : state.differences().outvoted()) {
        out.writeUTF(outvoted.peer().value());
        out.writeLong(outvoted.equalAt().value());
        out.writeLong(outvoted.differentAt().value());
      }
      out.writeInt(state.timers().failures().all().size());
      for (var failure : state.timers().failures().all()) {
        out.writeUTF(failure.name());
        out.writeLong(failure.index().value());
        out.writeLong(failure.wallMillis());
        out.writeUTF(failure.reason());
      }
      if (state.lastPublished().isAfter(LogIndex.ZERO)) {
        NotificationFormat.write(state.notifications(), out);
      }
    }
  }

  static RuntimeState read(DataInputStream in, byte layout) throws IOException {
    return read(in, layout, TimerTable::with);
  }

  /** Reads past the runtime state without building its timer table. */
  static void skip(DataInputStream in, byte layout) throws IOException {
    read(in, layout, (timers, timer) -> timers);
  }

  private static RuntimeState read(
      DataInputStream in, byte layout, BiFunction<TimerTable, Timer, TimerTable> add)
      throws IOException {
    var hasLegacyRules = layout == SnapshotContent.VERSION_OF_0_3_0 || in.readBoolean();
    var version = in.readInt();
    var restoredAt = LogIndex.of(in.readLong());
    var lastPublished = LogIndex.of(in.readLong());
    var stamp = new EntryTimestamp(in.readLong(), in.readLong());
    var sessionMillis = in.readLong();
    var timers = TimerTable.EMPTY;
    for (var left = in.readInt(); left > 0; left--) {
      timers = add.apply(timers, readTimer(in));
    }
    var formatVersion = FormatVersions.OF_0_4_0;
    var notifications = NotificationBuffer.startingAfter(lastPublished);
    var quarantine = Optional.<StateQuarantine>empty();
    var outvoted = new ArrayList<KnownDifferences.Outvoted>();
    if (layout > SnapshotContent.VERSION_OF_0_4_0) {
      formatVersion = in.readInt();
      var refusal = FormatVersions.SUPPORTED.refusal("The snapshot", formatVersion);
      if (refusal.isPresent()) {
        throw new IOException(refusal.get());
      }
      if (in.readBoolean()) {
        var cause = StateQuarantine.Cause.values()[in.readByte()];
        quarantine =
            Optional.of(
                new StateQuarantine(
                    cause,
                    LogIndex.of(in.readLong()),
                    LogIndex.of(in.readLong()),
                    LogIndex.of(in.readLong())));
      }
      for (var left = in.readInt(); left > 0; left--) {
        outvoted.add(
            new KnownDifferences.Outvoted(
                PeerId.of(in.readUTF()), LogIndex.of(in.readLong()), LogIndex.of(in.readLong())));
      }
      for (var left = in.readInt(); left > 0; left--) {
        timers =
            timers.withFailure(
                new TimerFailures.Failure(
                    in.readUTF(), LogIndex.of(in.readLong()), in.readLong(), in.readUTF()));
      }
      if (lastPublished.isAfter(LogIndex.ZERO)) {
        notifications = NotificationFormat.read(in);
      }
    }
    return new RuntimeState(
        stamp,
        sessionMillis,
        timers,
        version,
        restoredAt,
        notifications,
        hasLegacyRules,
        formatVersion,
        new KnownDifferences(List.copyOf(outvoted), quarantine));
  }

  private static Timer readTimer(DataInputStream in) throws IOException {
    var name = in.readUTF();
    var startedAt = in.readLong();
    var clock = (startedAt & WALL_CLOCK_BIT) == 0 ? Timer.Clock.ELAPSED : Timer.Clock.WALL;
    return new Timer(
        name,
        LogIndex.of(startedAt & ~WALL_CLOCK_BIT),
        clock,
        in.readLong(),
        SnapshotContent.readSized(in, "timer"));
  }
}
