package io.pekkoraft.internal.core.raft.persistence;

import io.pekkoraft.LogIndex;
import io.pekkoraft.Term;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.common.disk.ContentSum;
import io.pekkoraft.internal.core.common.util.Bytes;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import org.jspecify.annotations.NullMarked;

/** The two records by which a snapshot and the store of a {@link StoredState} name each other. */
@NullMarked
final class StoreRecords {
  private StoreRecords() {}

  /** What a snapshot contains instead of the state. */
  record Reference(long store, GroupId creator, ContentSum sum) {
    /** "REF1" */
    static final int MAGIC = 0x52454631;

    static final int BYTES = Integer.BYTES + 4 * Long.BYTES;

    void writeTo(OutputStream out) throws IOException {
      var data = new DataOutputStream(out);
      data.writeInt(MAGIC);
      data.writeLong(store);
      data.writeLong(creator.value());
      sum.writeTo(data);
    }

    /** Reads the fields that follow {@link #MAGIC}. */
    static Reference readFrom(DataInputStream in) throws IOException {
      return new Reference(in.readLong(), GroupId.of(in.readLong()), ContentSum.readFrom(in));
    }
  }

  /**
   * What each flush stores with the changes: a copy of the snapshot that is being taken.
   *
   * @param notifications the contents of the {@link StoredNotifications}
   */
  record Metadata(
      GroupId creator,
      LogPosition position,
      Bytes configuration,
      Bytes snapshot,
      Bytes notifications) {
    private static final byte VERSION = 1;

    byte[] encode() throws IOException {
      var bytes = new ByteArrayOutputStream(snapshot.size() + configuration.size() + 64);
      var data = new DataOutputStream(bytes);
      data.writeByte(VERSION);
      data.writeLong(creator.value());
      data.writeLong(position.term().value());
      data.writeLong(position.index().value());
      SnapshotContent.writeSized(configuration, data);
      SnapshotContent.writeSized(snapshot, data);
      SnapshotContent.writeSized(notifications, data);
      return bytes.toByteArray();
    }

    static Metadata decode(byte[] bytes) throws IOException {
      var data = new DataInputStream(new ByteArrayInputStream(bytes));
      if (data.readByte() != VERSION) {
        throw new IOException("A newer version of Pekko Raft has written the store.");
      }
      return new Metadata(
          GroupId.of(data.readLong()),
          new LogPosition(Term.of(data.readLong()), LogIndex.of(data.readLong())),
          SnapshotContent.readSized(data, "configuration"),
          SnapshotContent.readSized(data, "content"),
          SnapshotContent.readSized(data, "notifications"));
    }
  }
}
