package io.pekkoraft.internal.node.http;

import io.pekkoraft.internal.core.common.files.ChecksummedFile;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The token with which the command line reaches a server on its own machine without any setting.
 *
 * <p>Any user can listen on a free port, so the command line must not send the lasting admin token
 * to a port just because the port is local. Each server therefore also accepts a random token of
 * its own, which it saves in a private file that is named after its address. Whoever listens there
 * after the server has stopped receives a token that no server accepts.
 */
@NullMarked
public final class ListenerToken {
  private static final Logger LOG = LoggerFactory.getLogger(ListenerToken.class);

  private final String secret = AdminSecret.random();

  ListenerToken() {}

  String secret() {
    return secret;
  }

  /** Call only after the bind has succeeded, because the file may belong to a running server. */
  void save(InetSocketAddress listener) {
    var file = fileOf(listener.getAddress(), listener.getPort());
    try {
      DataDirectory.create(file.resolveSibling(""));
      new ChecksummedFile(file).write(secret);
    } catch (IOException e) {
      LOG.warn("ctl needs PEKKO_RAFT_ADMIN_TOKEN, because {} can't be written: {}", file, "" + e);
    }
  }

  void delete(InetSocketAddress listener) {
    var file = fileOf(listener.getAddress(), listener.getPort());
    try {
      if (new ChecksummedFile(file).read().equals(Optional.of(secret))) {
        Files.delete(file);
      }
    } catch (IOException e) {
      LOG.debug("The unused token in {} can't be deleted.", file, e);
    }
  }

  /** Returns the token of this user's server that has last listened at the address, if any. */
  public static Optional<String> find(InetAddress address, int port) throws IOException {
    if (!address.isLoopbackAddress() && NetworkInterface.getByInetAddress(address) == null) {
      return Optional.empty();
    }
    var wildcardOfFamily = InetAddress.getByAddress(new byte[address.getAddress().length]);
    var newest =
        Stream.of(address, wildcardOfFamily, InetAddress.ofLiteral("::"))
            .map(listener -> fileOf(listener, port))
            .filter(Files::exists)
            .max(Comparator.comparingLong(file -> file.toFile().lastModified()));
    return newest.isEmpty() ? Optional.empty() : new ChecksummedFile(newest.get()).read();
  }

  private static Path fileOf(InetAddress address, int port) {
    var name = address.getHostAddress().replace(':', '.') + "-" + port;
    return AdminSecret.localFile().resolveSibling("listeners").resolve(name);
  }
}
