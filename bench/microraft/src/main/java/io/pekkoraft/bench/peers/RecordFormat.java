package io.pekkoraft.bench.peers;

import io.microraft.RaftEndpoint;
import io.microraft.model.RaftModelFactory;
import io.microraft.model.impl.DefaultRaftModelFactory;
import io.microraft.model.log.LogEntry;
import io.microraft.model.log.RaftGroupMembersView;
import io.microraft.model.log.SnapshotChunk;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The binary format of MicroRaft's records, for its store and for {@link MessageFormat}. */
final class RecordFormat {
  static final RaftModelFactory MODEL = new DefaultRaftModelFactory();

  private RecordFormat() {}

  static void writeEndpoint(DataOutput out, @Nullable RaftEndpoint endpoint) throws IOException {
    out.writeUTF(endpoint == null ? "" : (String) endpoint.getId());
  }

  static RaftEndpoint readEndpoint(DataInput in) throws IOException {
    var id = in.readUTF();
    return id.isEmpty() ? null : new Endpoint(id);
  }

  static void writeEndpoints(DataOutput out, Collection<RaftEndpoint> endpoints)
      throws IOException {
    out.writeInt(endpoints.size());
    for (var endpoint : endpoints) {
      writeEndpoint(out, endpoint);
    }
  }

  static List<RaftEndpoint> readEndpoints(DataInput in) throws IOException {
    var endpoints = new ArrayList<RaftEndpoint>();
    for (var left = in.readInt(); left > 0; left--) {
      endpoints.add(readEndpoint(in));
    }
    return endpoints;
  }

  /** An operation consists of bytes, or is null. */
  private static void writeOperation(DataOutput out, Object operation) throws IOException {
    var bytes = (byte[]) operation;
    out.writeInt(bytes == null ? -1 : bytes.length);
    if (bytes != null) {
      out.write(bytes);
    }
  }

  private static Object readOperation(DataInput in) throws IOException {
    var size = in.readInt();
    if (size < 0) {
      return null;
    }
    var bytes = new byte[size];
    in.readFully(bytes);
    return bytes;
  }

  static void writeEntry(DataOutput out, LogEntry entry) throws IOException {
    out.writeInt(entry.getTerm());
    out.writeLong(entry.getIndex());
    writeOperation(out, entry.getOperation());
  }

  static LogEntry readEntry(DataInput in) throws IOException {
    return MODEL
        .createLogEntryBuilder()
        .setTerm(in.readInt())
        .setIndex(in.readLong())
        .setOperation(readOperation(in))
        .build();
  }

  static void writeMembers(DataOutput out, RaftGroupMembersView members) throws IOException {
    out.writeLong(members.getLogIndex());
    writeEndpoints(out, members.getMembers());
    writeEndpoints(out, members.getVotingMembers());
  }

  static RaftGroupMembersView readMembers(DataInput in) throws IOException {
    return MODEL
        .createRaftGroupMembersViewBuilder()
        .setLogIndex(in.readLong())
        .setMembers(readEndpoints(in))
        .setVotingMembers(readEndpoints(in))
        .build();
  }

  static void writeChunk(DataOutput out, SnapshotChunk chunk) throws IOException {
    out.writeInt(chunk.getTerm());
    out.writeLong(chunk.getIndex());
    writeOperation(out, chunk.getOperation());
    out.writeInt(chunk.getSnapshotChunkIndex());
    out.writeInt(chunk.getSnapshotChunkCount());
    writeMembers(out, chunk.getGroupMembersView());
  }

  static SnapshotChunk readChunk(DataInput in) throws IOException {
    return MODEL
        .createSnapshotChunkBuilder()
        .setTerm(in.readInt())
        .setIndex(in.readLong())
        .setOperation(readOperation(in))
        .setSnapshotChunkIndex(in.readInt())
        .setSnapshotChunkCount(in.readInt())
        .setGroupMembersView(readMembers(in))
        .build();
  }
}
