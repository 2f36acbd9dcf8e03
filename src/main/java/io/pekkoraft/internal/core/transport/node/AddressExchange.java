package io.pekkoraft.internal.core.transport.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.ChangeRefused;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.common.files.ChecksummedFile;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.FormatVersions;
import io.pekkoraft.internal.core.transport.LocalPeers;
import io.pekkoraft.internal.core.transport.NodeMessage;
import io.pekkoraft.internal.core.transport.NodeMessage.ServiceRequest;
import io.pekkoraft.internal.core.transport.PeerAddresses;
import io.pekkoraft.internal.core.transport.node.AddressBook.Change;
import io.pekkoraft.internal.core.transport.request.NodeService;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.pekko.actor.Address;
import org.apache.pekko.pattern.StatusReply;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Spreads the changes in the {@link AddressBook} of each plain group among the group's members. The
 * changes are not in the Raft log, because a group whose majority has moved could not commit them.
 * Raft's safety does not depend on addresses. A change takes effect on each member that stores it,
 * but {@code AddressChanges} confirms it only when a quorum has. Thread-safe.
 *
 * <p>A request has the line {@code GROUP GROUP-ID}, followed by a line for each change that the
 * sender knows. The reply lists the receiver's changes once it has stored the sender's.
 */
@NullMarked
public final class AddressExchange implements NodeService {
  static final String SERVICE = "pekko-raft-addresses/1";

  private static final Logger LOG = LoggerFactory.getLogger(AddressExchange.class);
  private static final Duration GOSSIP_TIMEOUT = Duration.ofSeconds(2);
  private static final int MAX_BYTES = 512 * AddressBook.MAX_CHANGES;

  private record Member(PeerId self, AddressBook book) {}

  private final RaftNode node;
  private final PeerAddresses addresses;
  private final Supplier<LocalPeers> localPeers;
  private final Executor blocking;
  private final Map<String, Member> members = new ConcurrentHashMap<>();

  AddressExchange(
      RaftNode node, PeerAddresses addresses, Supplier<LocalPeers> localPeers, Executor blocking) {
    this.node = node;
    this.addresses = addresses;
    this.localPeers = localPeers;
    this.blocking = blocking;
  }

  /**
   * Applies the stored changes of a group whose peer {@code self} is about to start on this node,
   * and accepts further changes from now on. This method blocks.
   *
   * @param file empty if the group itself is not durable
   */
  public void open(
      String group, PeerId self, Map<PeerId, Address> listed, Optional<ChecksummedFile> file) {
    members.compute(
        group,
        (_, _) -> {
          var member = new Member(self, AddressBook.open(file, listed));
          apply(group, member);
          return member;
        });
  }

  /** Stops accepting changes for a group, and waits for a change that is being stored. */
  public void close(String group) {
    members.remove(group);
  }

  /** Returns the only address at which this node accepts a peer, or empty for an unknown peer. */
  public Optional<Address> addressOf(String group, PeerId peer) {
    return addresses.expected(group, peer);
  }

  boolean isOpen(String group) {
    return members.containsKey(group);
  }

  private void apply(String group, Member member) {
    var changed = new TreeMap<PeerId, Address>();
    member.book().changes().forEach(change -> changed.put(change.peer(), change.node()));
    changed.remove(member.self());
    addresses.useChanges(group, changed);
  }

  /** Returns the group of a request to this service, or empty for any other message. */
  static Optional<String> groupOf(NodeMessage message) {
    return message instanceof ServiceRequest request
            && request.service().equals(SERVICE)
            && request.content().length <= MAX_BYTES
        ? Optional.of(new String(request.content(), UTF_8).split(" ", 2)[0])
        : Optional.empty();
  }

  /** Exchanges the group's changes with another node, if this node knows of any. */
  void gossip(String group, Address other) {
    var member = members.get(group);
    if (member != null && !member.book().changes().isEmpty() && isFinalized(other)) {
      var _ = // After a failure, a later turn retries.
          exchange(other, group, member.book().changes(), GOSSIP_TIMEOUT)
              .thenCompose(received -> store(group, received));
    }
  }

  /** Release 0.4.0 would ignore the changes, so a node that can be rolled back must have none. */
  private boolean isFinalized(Address other) {
    return node.activeFormatOf(other) >= FormatVersions.OF_0_5_0;
  }

  /**
   * Stores a new address of a peer on the reachable nodes of the group's peers. The peer's own node
   * is among them once this node knows it at the new address.
   *
   * @return the peers whose nodes have stored the address
   */
  public CompletionStage<SortedSet<PeerId>> change(
      String group, PeerId peer, Address address, Duration timeout) {
    var others = new TreeMap<PeerId, Address>();
    for (var other : addresses.peersOf(group)) {
      addresses
          .of(group, other)
          .filter(it -> !other.equals(peer) || (it.equals(address) && isFinalized(it)))
          .filter(node::isReachable)
          .ifPresent(it -> others.put(other, it));
    }
    if (!others.values().stream().allMatch(this::isFinalized)) {
      return refused(
          "The upgrade from 0.4.0 has not been finalized, and a rollback would lose the address."
              + " Finalize the upgrade, or restart all nodes with a new map of addresses.");
    }
    // A node that answers pings may not run its peer at the moment, and then counts as down.
    var known = new TreeMap<PeerId, CompletableFuture<Optional<List<Change>>>>();
    others.forEach((other, at) ->
        known.put(
            other,
            exchange(at, group, List.of(), timeout)
                .thenApply(Optional::of)
                .exceptionally(_ -> Optional.empty())));
    return CompletionStages.all(List.copyOf(known.values()))
        .thenCompose(books -> {
          known.forEach((other, book) -> {
            if (book.join().isEmpty()) {
              others.remove(other);
            }
          });
          if (others.isEmpty()) {
            return refused(
                "No other peer of group "
                    + group
                    + " answers. Send the request to the node of a peer that has not moved.");
          }
          var all = books.stream().flatMap(Optional::stream).flatMap(List::stream);
          return publish(group, new Change(peer, address, nextRevision(all)), others, timeout);
        });
  }

  /** The wall clock orders this change after one that only unreachable members know. */
  private long nextRevision(Stream<Change> known) {
    return known
        .mapToLong(change -> change.revision() + 1)
        .reduce(node.systemClock().wallMicros(), Math::max);
  }

  private CompletionStage<SortedSet<PeerId>> publish(
      String group, Change change, Map<PeerId, Address> receivers, Duration timeout) {
    var replies =
        receivers.values().stream().map(at -> exchange(at, group, List.of(change), timeout));
    return CompletionStages.all(replies.toList())
        .handle((_, failure) -> {
          if (failure != null) {
            throw new OutcomeUnknown(
                "Not every node has confirmed the new address of "
                    + change.peer()
                    + ", but it may still spread. It is safe to repeat the request. Cause: "
                    + ExceptionCauses.unwrapped(failure));
          }
          return new TreeSet<>(receivers.keySet());
        });
  }

  private static <T> CompletionStage<T> refused(String text) {
    return CompletableFuture.failedStage(new ChangeRefused(ChangeRefused.Reason.NOT_READY, text));
  }

  private CompletableFuture<List<Change>> exchange(
      Address other, String group, List<Change> changes, Duration timeout) {
    var request = requestOf(group, localPeers.get().groupIdOf(group), changes);
    var reply =
        other.equals(node.address())
            ? call(request, timeout).toCompletableFuture()
            : node.call(other, SERVICE, request, timeout);
    return reply.thenApply(it -> linesOf(it.getValue()).stream().map(Change::parse).toList());
  }

  static byte[] requestOf(String group, GroupId id, List<Change> changes) {
    return (group + " " + id.value() + "\n" + textOf(changes)).getBytes(UTF_8);
  }

  private static String textOf(List<Change> changes) {
    return changes.stream().map(Change::text).collect(joining("\n"));
  }

  private static List<String> linesOf(byte[] content) {
    if (content.length > MAX_BYTES) {
      throw new IllegalArgumentException("A list of addresses exceeds " + MAX_BYTES + " bytes.");
    }
    return new String(content, UTF_8).lines().toList();
  }

  @Override
  public CompletionStage<StatusReply<byte[]>> call(byte[] content, Duration timeout) {
    var lines = linesOf(content);
    var header = lines.isEmpty() ? new String[0] : lines.getFirst().split(" ", -1);
    if (header.length != 2) {
      throw new IllegalArgumentException("A list of addresses names no group.");
    }
    var group = header[0];
    var member = members.get(group);
    if (member == null || isOtherGroup(group, GroupId.of(Long.parseLong(header[1])))) {
      return CompletableFuture.completedStage(
          StatusReply.error(
              new ChangeRefused(
                  ChangeRefused.Reason.NO_SUCH_PEER, "This node runs no peer of that group.")));
    }
    return store(group, lines.stream().skip(1).map(Change::parse).toList())
        .thenApply(_ -> StatusReply.success(textOf(member.book().changes()).getBytes(UTF_8)));
  }

  /** Returns true if the sender belongs to a different group with the same name. */
  private boolean isOtherGroup(String group, GroupId ofSender) {
    var own = localPeers.get().groupIdOf(group);
    return !ofSender.equals(GroupId.NONE)
        && (own.equals(GroupId.NONE)
            ? ofSender.equals(localPeers.get().deletedGroupIdOf(group))
            : !ofSender.equals(own));
  }

  private CompletionStage<?> store(String group, List<Change> received) {
    var current = members.get(group);
    if (current == null || received.stream().noneMatch(current.book()::isNews)) {
      return CompletableFuture.completedStage(received);
    }
    // Writing inside the map's lock keeps a late write from recreating a deleted group's file.
    return CompletableFuture.runAsync(
        () ->
            members.computeIfPresent(
                group,
                (_, member) -> {
                  for (var change : member.book().merge(received)) {
                    LOG.info("Peer {}/{} has moved to {}", group, change.peer(), change.node());
                  }
                  apply(group, member);
                  return member;
                }),
        blocking);
  }
}
