package io.pekkoraft.guide;

import io.pekkoraft.SnapshotFormat;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.apache.pekko.serialization.Serialization;
import org.pcollections.HashTreePMap;

/** The example in storage.md: a snapshot format that streams the state one account at a time. */
public class LargeAccounts extends Accounts {
  @Override
  public SnapshotFormat<Balances> snapshotFormat(Serialization serialization) {
    return new SnapshotFormat<>() {
      @Override
      public void write(Balances balances, OutputStream out) throws IOException {
        var data = new DataOutputStream(out);
        data.writeInt(balances.cents().size());
        for (var account : new TreeMap<>(balances.cents()).entrySet()) {
          data.writeUTF(account.getKey());
          data.writeLong(account.getValue());
        }
        data.flush();
      }

      @Override
      public Balances read(InputStream in) throws IOException {
        var data = new DataInputStream(in);
        var cents = HashTreePMap.<String, Long>empty();
        for (var remaining = data.readInt(); remaining > 0; remaining--) {
          cents = cents.plus(data.readUTF(), data.readLong());
        }
        return new Balances(cents);
      }

      @Override
      public OptionalLong digest(Balances balances, long maxSize) throws IOException {
        return digestOfBytes(balances, maxSize);
      }
    };
  }
}
