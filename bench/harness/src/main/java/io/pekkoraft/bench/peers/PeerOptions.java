package io.pekkoraft.bench.peers;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * The options with which a peer is started. All peers of a group run on the loopback interface.
 *
 * @param number the number of this peer, from 1. The client has the number after the last peer
 * @param peers the number of peers in the group
 * @param firstPort the first port of peer 1; each peer has {@link #PORTS} ports
 * @param directory the peer's own directory, where its log is
 * @param electionTimeout how long a follower waits for its leader; empty for the system's default
 */
public record PeerOptions(
    int number, int peers, int firstPort, Path directory, Optional<Duration> electionTimeout) {
  /** The number of ports that each peer may use. */
  public static final int PORTS = 10;

  /** The first port of a peer. */
  public int port(int peer) {
    return firstPort + (peer - 1) * PORTS;
  }

  public int port() {
    return port(number);
  }

  /** Whether this process has no peer, and only sends requests. */
  public boolean isClient() {
    return number > peers;
  }

  /** The numbers of all peers. */
  public List<Integer> numbers() {
    return IntStream.rangeClosed(1, peers).boxed().toList();
  }

  /** The arguments of a {@link PeerProcess}, which {@link #parse} reads. */
  public List<String> arguments() {
    return List.of(
        "" + number,
        "" + peers,
        "" + firstPort,
        directory.toString(),
        electionTimeout.map(timeout -> "" + timeout.toMillis()).orElse("default"));
  }

  static PeerOptions parse(List<String> arguments) {
    var timeout = arguments.get(4);
    return new PeerOptions(
        Integer.parseInt(arguments.get(0)),
        Integer.parseInt(arguments.get(1)),
        Integer.parseInt(arguments.get(2)),
        Path.of(arguments.get(3)),
        timeout.equals("default")
            ? Optional.empty()
            : Optional.of(Duration.ofMillis(Long.parseLong(timeout))));
  }
}
