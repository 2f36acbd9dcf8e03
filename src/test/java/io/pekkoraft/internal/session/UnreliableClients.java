package io.pekkoraft.internal.session;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.Bytes;
import io.pekkoraft.SerialNumber;
import io.pekkoraft.SessionId;
import io.pekkoraft.SessionLimits;
import io.pekkoraft.internal.session.SessionTable.SessionDecision;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;

/** Compares session tables with a model, while clients send commands over an unreliable network. */
final class UnreliableClients {
  private final Random random;
  private final SessionLimits limits;
  private final List<Client> clients = new ArrayList<>();
  private final List<Runnable> network = new ArrayList<>();
  private final Map<SerialNumber, Integer> effects = new LinkedHashMap<>();
  private final TreeMap<SessionId, SessionModel> model = new TreeMap<>();
  private final SessionTable peer = new SessionTable();
  private SessionTable other = new SessionTable();
  private long index;
  private long time;
  private long modelClock;
  private long requests;

  final Map<SessionDecision.Kind, Integer> decisions = new TreeMap<>();

  UnreliableClients(long seed, SessionLimits limits) {
    this.random = new Random(seed);
    this.limits = limits;
  }

  private static final class SessionModel {
    final TreeMap<Long, Bytes> replies = new TreeMap<>();
    long lowest = 1;
    long lastHeard;
    long lastRequest;

    long bytes() {
      return replies.tailMap(lowest).values().stream().mapToLong(reply -> 64 + reply.size()).sum();
    }
  }

  private final class Client {
    SessionId session;
    boolean crashed;
    boolean lost;
    long next = 1;
    final TreeMap<Long, Bytes> replies = new TreeMap<>();

    long lowestUnanswered() {
      var lowest = 1L;
      while (replies.containsKey(lowest)) {
        lowest++;
      }
      return lowest;
    }

    void send(boolean newCommand) {
      if (crashed || lost) {
        return;
      }
      if (session == null) {
        network.add(this::opened);
        return;
      }
      var lowest = lowestUnanswered();
      if (newCommand && next - lowest <= limits.maxInFlight()) {
        next++;
      }
      for (var sequence = lowest; sequence < next; sequence++) {
        if (!replies.containsKey(sequence)) {
          var number = new SerialNumber(session, sequence, lowest);
          network.add(() -> delivered(this, number));
        }
      }
    }

    void opened() {
      var id = open();
      if (!crashed && session == null) {
        session = id;
      }
    }

    void receives(SerialNumber number, SessionDecision.Kind kind, Bytes reply) {
      if (crashed || random.nextInt(4) == 0) {
        return;
      }
      if (kind == SessionDecision.Kind.EXPIRED) {
        lost = true;
      } else if (reply != null) {
        var before = replies.putIfAbsent(number.sequence(), reply);
        assertThat(reply).as("reply to %s", number).isEqualTo(before == null ? reply : before);
      }
    }
  }

  void run(int count, int steps) {
    for (var i = 0; i < count; i++) {
      clients.add(new Client());
    }
    for (var step = 0; step < steps; step++) {
      var client = clients.get(random.nextInt(count));
      client.send(true);
      client.crashed |= random.nextInt(400) == 0;
      deliver(random.nextInt(4));
      time += random.nextInt(3);
    }
    for (var round = 0; round < 60; round++) {
      clients.forEach(client -> client.send(false));
      deliver(network.size());
    }
  }

  /** Delivers messages in any order, some of them never and some several times. */
  private void deliver(int messages) {
    for (var i = 0; i < messages && !network.isEmpty(); i++) {
      var at = random.nextInt(network.size());
      var message = random.nextInt(5) == 0 ? network.get(at) : network.remove(at);
      if (random.nextInt(6) > 0) {
        message.run();
        comparePeers();
      }
    }
    while (network.size() > 500) {
      network.remove(random.nextInt(network.size()));
    }
  }

  private SessionId open() {
    var stamp = stamp();
    index++;
    var id = SessionId.of(index);
    peer.open(id, limits, stamp);
    other.open(id, limits, stamp);
    expireInModel(stamp);
    model.put(id, new SessionModel());
    heardFromInModel(id);
    expireExcessInModel();
    return id;
  }

  private void delivered(Client client, SerialNumber number) {
    var stamp = stamp();
    index++;
    var expected = decideInModel(number, stamp);
    decisions.merge(expected, 1, Integer::sum);
    var decision = peer.decide(number, stamp);
    assertThat(decision.kind()).as("%s at %s", number, index).isEqualTo(expected);
    assertThat(other.decide(number, stamp)).as("other peer, %s", number).isEqualTo(decision);
    var reply = decision.kind() == SessionDecision.Kind.ALREADY_APPLIED ? decision.reply() : null;
    if (decision.kind() == SessionDecision.Kind.ALREADY_APPLIED) {
      assertThat(reply).isEqualTo(model.get(number.session()).replies.get(number.sequence()));
    } else if (decision.kind() == SessionDecision.Kind.APPLY) {
      reply = apply(number);
    }
    client.receives(number, decision.kind(), reply);
  }

  private Bytes apply(SerialNumber number) {
    var name = new SerialNumber(number.session(), number.sequence(), 1);
    assertThat(effects.merge(name, 1, Integer::sum)).as("effects of %s", number).isEqualTo(1);
    var reply = Bytes.wrap(ByteBuffer.allocate(8 + random.nextInt(40)).putLong(0, index).array());
    peer.applied(number, reply);
    other.applied(number, reply);
    var session = model.get(number.session());
    session.replies.put(number.sequence(), reply);
    if (session.bytes() > limits.maxTotalReplyBytes()) {
      model.remove(number.session());
    }
    expireExcessInModel();
    return reply;
  }

  private SessionDecision.Kind decideInModel(SerialNumber number, long stamp) {
    expireInModel(stamp);
    var session = model.get(number.session());
    if (session == null) {
      return SessionDecision.Kind.EXPIRED;
    }
    heardFromInModel(number.session());
    session.lowest = Math.max(session.lowest, number.lowestUnanswered());
    if (number.sequence() < session.lowest) {
      return SessionDecision.Kind.STALE;
    }
    if (session.replies.containsKey(number.sequence())) {
      return SessionDecision.Kind.ALREADY_APPLIED;
    }
    return number.sequence() >= session.lowest + limits.maxInFlight()
        ? SessionDecision.Kind.TOO_FAR_AHEAD
        : SessionDecision.Kind.APPLY;
  }

  private void expireInModel(long stamp) {
    modelClock = Math.max(modelClock, stamp);
    model
        .values()
        .removeIf(session -> modelClock - session.lastHeard >= limits.expireAfterMillis());
  }

  private void heardFromInModel(SessionId id) {
    model.get(id).lastHeard = modelClock;
    model.get(id).lastRequest = ++requests;
  }

  private void expireExcessInModel() {
    while (model.size() > limits.maxSessions()
        || model.values().stream().mapToLong(SessionModel::bytes).sum()
            > limits.maxTotalReplyBytes()) {
      var leastRecentlyHeard =
          model.values().stream()
              .min(Comparator.comparingLong(session -> session.lastRequest))
              .orElseThrow();
      model.values().remove(leastRecentlyHeard);
    }
  }

  /** The timestamp of a leader, whose clock may be wrong by up to 20 ms. */
  private long stamp() {
    return time + random.nextInt(41) - 20;
  }

  private void comparePeers() {
    var encoded = peer.encode();
    assertThat(other.encode()).as("peers at %s", index).isEqualTo(encoded);
    if (random.nextInt(20) == 0) {
      other = SessionTable.decode(encoded);
    }
  }

  long lostSessions() {
    return clients.stream().filter(client -> client.lost).count();
  }

  long crashes() {
    return clients.stream().filter(client -> client.crashed).count();
  }

  /** Returns the commands of the running clients, and requires that each command has a reply. */
  List<SerialNumber> commandsOfRunningClients() {
    var numbers = new ArrayList<SerialNumber>();
    for (var client : clients) {
      if (!client.crashed && !client.lost && client.session != null) {
        assertThat(client.replies).hasSize((int) client.next - 1);
        for (var sequence = 1L; sequence < client.next; sequence++) {
          numbers.add(new SerialNumber(client.session, sequence, 1));
        }
      }
    }
    return numbers;
  }

  Map<SerialNumber, Integer> effects() {
    return effects;
  }
}
