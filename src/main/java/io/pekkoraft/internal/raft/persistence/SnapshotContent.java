package io.pekkoraft.internal.raft.persistence;

import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.raft.protocol.SnapshotProgress.State;
import io.pekkoraft.internal.raft.rules.apply.Applier.CapturedState;
import io.pekkoraft.internal.raft.rules.session.SessionTable;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/**
 * Writes and reads the content of a snapshot: the client sessions, followed by the state machine's
 * state.
 *
 * <pre>
 *   version   1 byte
 *   size      4 bytes  the size of the session table in bytes
 *   sessions           the encoded session table
 *   state              as the application's SnapshotFormat writes it
 * </pre>
 */
public final class SnapshotContent {
  private static final byte VERSION = 1;

  private SnapshotContent() {}

  public static void write(CapturedState state, SnapshotFormat<Object> format, OutputStream out)
      throws IOException {
    var sessions = state.sessions();
    var data = new DataOutputStream(out);
    data.writeByte(VERSION);
    data.writeInt(sessions.size());
    data.write(sessions.array(), sessions.offset(), sessions.size());
    data.flush();
    format.write(state.machineState(), out);
    out.flush();
  }

  public static State read(SnapshotFormat<Object> format, InputStream in) throws IOException {
    var sessions = readSessions(in);
    return new State(format.read(in), sessions);
  }

  /** Checks that the content can be decoded, without keeping the result. */
  static void verify(SnapshotFormat<Object> format, Object written, InputStream in)
      throws IOException {
    SessionTable.decode(readSessions(in));
    format.verify(written, in);
  }

  /** Reads the content up to the start of the state, and returns the session table. */
  public static Bytes readSessions(InputStream in) throws IOException {
    var data = new DataInputStream(in);
    var version = data.readByte();
    if (version != VERSION) {
      throw new IOException(
          "The content of the snapshot has the format version "
              + version
              + ", but this peer supports only "
              + VERSION
              + ". If a newer version of Pekko Raft wrote it, run this peer with that version.");
    }
    var size = data.readInt();
    if (size < 0) {
      throw new IOException(
          "The snapshot is damaged: its session table has a size of " + size + " bytes.");
    }
    var sessions = data.readNBytes(size);
    if (sessions.length < size) {
      throw new EOFException(
          "The snapshot is incomplete: it has "
              + sessions.length
              + " of "
              + size
              + " bytes of its session table.");
    }
    return Bytes.wrap(sessions);
  }
}
