package io.pekkoraft.bench.peers;

import io.microraft.model.log.LogEntry;
import io.microraft.model.log.RaftGroupMembersView;
import io.microraft.model.log.SnapshotChunk;
import io.microraft.model.persistence.RaftEndpointPersistentState;
import io.microraft.model.persistence.RaftTermPersistentState;
import io.microraft.persistence.RaftStore;
import java.io.BufferedOutputStream;
import java.io.DataOutputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.List;

/**
 * The least that a durable store must do: it appends every change to one file, and syncs that file
 * when MicroRaft asks. It has no checksums, frees no space and can't be read back, all of which
 * favors MicroRaft. MicroRaft's own store, on SQLite, is much slower.
 */
final class FileStore implements RaftStore {
  private static final int BUFFER_BYTES = 1 << 20;

  private final FileChannel file;
  private final DataOutputStream out;

  FileStore(Path path) throws IOException {
    var stream = new FileOutputStream(path.toFile());
    file = stream.getChannel();
    out = new DataOutputStream(new BufferedOutputStream(stream, BUFFER_BYTES));
  }

  @Override
  public void persistAndFlushLocalEndpoint(RaftEndpointPersistentState state) throws IOException {
    RecordFormat.writeEndpoint(out, state.getLocalEndpoint());
    flush();
  }

  @Override
  public void persistAndFlushInitialGroupMembers(RaftGroupMembersView members) throws IOException {
    RecordFormat.writeMembers(out, members);
    flush();
  }

  @Override
  public void persistAndFlushTerm(RaftTermPersistentState state) throws IOException {
    out.writeInt(state.getTerm());
    RecordFormat.writeEndpoint(out, state.getVotedFor());
    flush();
  }

  @Override
  public void persistLogEntries(List<LogEntry> entries) throws IOException {
    for (var entry : entries) {
      RecordFormat.writeEntry(out, entry);
    }
  }

  @Override
  public void persistSnapshotChunk(SnapshotChunk chunk) throws IOException {
    RecordFormat.writeChunk(out, chunk);
  }

  @Override
  public void truncateLogEntriesFrom(long index) throws IOException {
    out.writeLong(index);
  }

  @Override
  public void truncateLogEntriesUntil(long index) throws IOException {
    out.writeLong(index);
  }

  @Override
  public void deleteSnapshotChunks(long index, int count) throws IOException {
    out.writeLong(index);
  }

  @Override
  public void flush() throws IOException {
    out.flush();
    file.force(false);
  }
}
