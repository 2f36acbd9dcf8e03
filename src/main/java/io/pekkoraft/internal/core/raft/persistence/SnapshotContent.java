package io.pekkoraft.internal.core.raft.persistence;

import io.pekkoraft.LogIndex;
import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.State;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.CapturedState;
import io.pekkoraft.internal.core.raft.rules.apply.KnownDifferences;
import io.pekkoraft.internal.core.raft.rules.apply.MachineVersion;
import io.pekkoraft.internal.core.raft.rules.apply.NotificationBuffer;
import io.pekkoraft.internal.core.raft.rules.apply.RuntimeState;
import io.pekkoraft.internal.core.raft.rules.session.SessionTable;
import java.io.BufferedOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Optional;

/**
 * Writes and reads the content of a snapshot. The content begins with a header that holds the data
 * that the group keeps on behalf of the state machine, such as client sessions and timers (commands
 * that the state machine has scheduled for later). The state machine's own state follows the
 * header.
 *
 * <pre>
 *   version   1 byte   the version of this format
 *   size      4 bytes  the size of the session table in bytes
 *   sessions           the encoded session table
 *   runtime            the group's replicated clock, its timers and the state machine's
 *                      version, as {@link RuntimeStateFormat} writes them
 *   state              as the application's SnapshotFormat writes it
 * </pre>
 */
public final class SnapshotContent {
  private static final byte VERSION = 4;

  /** The layout that is written while the group has the format version of release 0.4.0. */
  static final byte VERSION_OF_0_4_0 = 3;

  /** The format version that release 0.3.0 wrote. */
  static final byte VERSION_OF_0_3_0 = 2;

  private SnapshotContent() {}

  public static void write(CapturedState state, SnapshotFormat<Object> format, OutputStream out)
      throws IOException {
    writeHeader(state.sessions(), state.runtime(), out);
    format.write(state.machineState(), out);
    out.flush();
  }

  /**
   * Copies the content of a snapshot to create the first snapshot of a group that is restored from
   * a backup. The copy has the same state, timers and state machine version, but no client
   * sessions. The state is copied as bytes, so the application's classes are not needed.
   *
   * @param restoredAt the index at which the restored group begins. The state machine can read this
   *     index, and so learns that earlier commands may have been lost. Empty if the backup is known
   *     to include every command, in which case the copy keeps the {@code restoredAt} value of the
   *     original snapshot
   */
  public static void copyAsRestored(InputStream in, Optional<LogIndex> restoredAt, OutputStream out)
      throws IOException {
    var data = new DataInputStream(in);
    var layout = readVersion(data);
    readSessions(data);
    var runtime = RuntimeStateFormat.read(data, layout);
    var restored = restoredAt.map(runtime::withRestoredAt).orElse(runtime);
    // All restored peers have this one state, so no difference remains.
    writeHeader(new SessionTable().encode(), restored.withDifferences(KnownDifferences.NONE), out);
    in.transferTo(out);
    out.flush();
  }

  /**
   * Reads the header, and returns the one that a backup stores instead; see {@link
   * SnapshotForBackup}. Returns empty for the layouts of earlier releases, which have no published
   * values.
   */
  static Optional<Bytes> readHeaderForBackup(InputStream in) throws IOException {
    var data = new DataInputStream(in);
    if (data.read() != VERSION) {
      return Optional.empty();
    }
    readSessions(data);
    var runtime = RuntimeStateFormat.read(data, VERSION);
    var header = new ByteArrayOutputStream();
    writeHeader(
        new SessionTable().encode(),
        runtime.withNotifications(NotificationBuffer.startingAfter(runtime.lastPublished())),
        header);
    return Optional.of(Bytes.wrap(header.toByteArray()));
  }

  private static void writeHeader(Bytes sessions, RuntimeState runtime, OutputStream out)
      throws IOException {
    var data = new DataOutputStream(new BufferedOutputStream(out));
    data.writeByte(runtime.formatVersion() < FormatVersions.OF_0_5_0 ? VERSION_OF_0_4_0 : VERSION);
    writeSized(sessions, data);
    RuntimeStateFormat.write(runtime, data);
    data.flush();
  }

  /**
   * Reads and decodes the whole content of a snapshot.
   *
   * @param supportedVersion the version of the reading peer's state machine. A snapshot of a newer
   *     version is rejected with an {@code IOException}, because an older state machine might drop
   *     parts of a newer state
   */
  public static State read(SnapshotFormat<Object> format, int supportedVersion, InputStream in)
      throws IOException {
    var data = new DataInputStream(in);
    var layout = readVersion(data);
    var sessions = readSessions(data);
    var runtime = RuntimeStateFormat.read(data, layout);
    if (runtime.version() > supportedVersion) {
      throw new IOException(MachineVersion.outdatedReason(runtime.version(), supportedVersion));
    }
    return new State(format.read(in), sessions, runtime);
  }

  /**
   * Checks that the header can be decoded, and lets {@code format} verify the state that follows
   * it.
   *
   * @param written the state from which the snapshot was written
   */
  public static void verify(SnapshotFormat<Object> format, Object written, InputStream in)
      throws IOException {
    skipHeader(in);
    format.verify(written, in);
  }

  /** Reads and checks the content up to the start of the state machine's state. */
  public static void skipHeader(InputStream in) throws IOException {
    var data = new DataInputStream(in);
    var layout = readVersion(data);
    SessionTable.decode(readSessions(data));
    RuntimeStateFormat.skip(data, layout);
  }

  /** Returns the format version that a release must support to read the content. */
  public static int formatVersionOf(InputStream in) throws IOException {
    var data = new DataInputStream(in);
    if (data.read() != VERSION) {
      return FormatVersions.OF_0_4_0;
    }
    readSessions(data);
    return RuntimeStateFormat.read(data, VERSION).formatVersion();
  }

  /** Returns true if a command that the snapshot includes has published values to subscribers. */
  public static boolean hasPublished(InputStream in) throws IOException {
    var data = new DataInputStream(in);
    var layout = readVersion(data);
    readSessions(data);
    return RuntimeStateFormat.read(data, layout).lastPublished().isAfter(LogIndex.ZERO);
  }

  private static byte readVersion(DataInputStream in) throws IOException {
    var version = in.readByte();
    if (version < VERSION_OF_0_3_0 || version > VERSION) {
      throw new IOException(
          "The content of the snapshot has the format version "
              + version
              + ", but this peer supports only "
              + VERSION_OF_0_3_0
              + " to "
              + VERSION
              + ". If a newer version of Pekko Raft wrote it, run this peer with that version.");
    }
    return version;
  }

  private static Bytes readSessions(DataInputStream in) throws IOException {
    return readSized(in, "session table");
  }

  static void writeSized(Bytes bytes, DataOutputStream out) throws IOException {
    out.writeInt(bytes.size());
    out.write(bytes.array(), bytes.offset(), bytes.size());
  }

  /**
   * Reads a 4-byte size followed by that number of bytes.
   *
   * @param part the name of the data that is being read, for use in error messages
   */
  static Bytes readSized(DataInputStream in, String part) throws IOException {
    var size = in.readInt();
    if (size < 0) {
      throw new IOException(
          "The snapshot is damaged: its " + part + " has a size of " + size + " bytes.");
    }
    var bytes = in.readNBytes(size);
    if (bytes.length < size) {
      throw new EOFException(
          "The snapshot is incomplete: it has "
              + bytes.length
              + " of "
              + size
              + " bytes of its "
              + part
              + ".");
    }
    return Bytes.wrap(bytes);
  }
}
