package io.pekkoraft.internal.raft.rules.session;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.common.settings.SessionLimits;
import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.raft.rules.session.SessionTable.SessionDecision;
import io.pekkoraft.protocol.SerialNumber;
import io.pekkoraft.protocol.SessionId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;

/**
 * Simulates clients that send commands and may crash, on a network that loses, duplicates and
 * reorders messages. Each delivered message is applied to the session tables of two peers and to a
 * simple reference model, and all three must agree.
 */
final class UnreliableClients {
  private static final int REPLY_OVERHEAD_BYTES = 64;
  private static final int MAX_MESSAGES_IN_FLIGHT = 500;

  private final Random random;
  private final SessionLimits limits;
  private final List<Client> clients = new ArrayList<>();
  private final List<Runnable> network = new ArrayList<>();
  private final Map<SerialNumber, Integer> effects = new LinkedHashMap<>();
  private final TreeMap<SessionId, SessionModel> model = new TreeMap<>();
  private final SessionTable firstTable = new SessionTable();

  /**
   * This table is sometimes replaced by a decoded copy of the first table, as if from a snapshot.
   */
  private SessionTable secondTable = new SessionTable();

  private long index;
  private long nowMillis;
  private long modelClock;
  private long requestCount;

  final Map<SessionDecision.Kind, Integer> decisions = new TreeMap<>();

  UnreliableClients(long seed, SessionLimits limits) {
    this.random = new Random(seed);
    this.limits = limits;
  }

  private static final class SessionModel {
    final TreeMap<Long, Bytes> replies = new TreeMap<>();
    long lowestUnanswered = 1;
    long lastUsed;
    long lastRequest;

    long replyBytes() {
      return replies.tailMap(lowestUnanswered).values().stream()
          .mapToLong(reply -> REPLY_OVERHEAD_BYTES + reply.size())
          .sum();
    }
  }

  private final class Client {
    SessionId session;
    boolean crashed;
    boolean sessionExpired;
    long nextSequence = 1;
    final TreeMap<Long, Bytes> replies = new TreeMap<>();

    long lowestUnanswered() {
      var lowest = 1L;
      while (replies.containsKey(lowest)) {
        lowest++;
      }
      return lowest;
    }

    /** Sends all unanswered commands, or requests a session if the client has none. */
    void send(boolean newCommand) {
      if (crashed || sessionExpired) {
        return;
      }
      if (session == null) {
        network.add(this::openSession);
        return;
      }
      var lowest = lowestUnanswered();
      if (newCommand && nextSequence - lowest <= limits.maxInFlight()) {
        nextSequence++;
      }
      for (var sequence = lowest; sequence < nextSequence; sequence++) {
        if (!replies.containsKey(sequence)) {
          var number = new SerialNumber(session, sequence, lowest);
          network.add(() -> handleCommand(this, number));
        }
      }
    }

    void openSession() {
      var id = open();
      if (!crashed && session == null) {
        session = id;
      }
    }

    void receiveReply(SerialNumber number, SessionDecision.Kind kind, Bytes reply) {
      if (crashed || random.nextInt(4) == 0) {
        return;
      }
      if (kind == SessionDecision.Kind.EXPIRED) {
        sessionExpired = true;
      } else if (reply != null) {
        var before = replies.putIfAbsent(number.sequence(), reply);
        assertThat(reply).as("reply to %s", number).isEqualTo(before == null ? reply : before);
      }
    }
  }

  void run(int clientCount, int steps) {
    for (var i = 0; i < clientCount; i++) {
      clients.add(new Client());
    }
    for (var step = 0; step < steps; step++) {
      var client = clients.get(random.nextInt(clientCount));
      client.send(true);
      client.crashed |= random.nextInt(400) == 0;
      deliver(random.nextInt(4));
      nowMillis += random.nextInt(3);
    }
    // The clients stop sending new commands, and resend the unanswered ones.
    for (var round = 0; round < 60; round++) {
      clients.forEach(client -> client.send(false));
      deliver(network.size());
    }
  }

  /** Delivers messages in random order. Some are lost, and some are duplicated. */
  private void deliver(int messages) {
    for (var i = 0; i < messages && !network.isEmpty(); i++) {
      var at = random.nextInt(network.size());
      var message = random.nextInt(5) == 0 ? network.get(at) : network.remove(at);
      if (random.nextInt(6) > 0) {
        message.run();
        compareTables();
      }
    }
    while (network.size() > MAX_MESSAGES_IN_FLIGHT) {
      network.remove(random.nextInt(network.size()));
    }
  }

  private SessionId open() {
    var timestampMillis = timestampMillis();
    index++;
    var id = SessionId.of(index);
    firstTable.open(id, limits, timestampMillis);
    secondTable.open(id, limits, timestampMillis);
    expireInModel(timestampMillis);
    model.put(id, new SessionModel());
    touchInModel(id);
    expireExcessInModel();
    return id;
  }

  private void handleCommand(Client client, SerialNumber number) {
    var timestampMillis = timestampMillis();
    index++;
    var expected = decideInModel(number, timestampMillis);
    decisions.merge(expected, 1, Integer::sum);
    var decision = firstTable.decide(number, timestampMillis);
    assertThat(decision.kind()).as("%s at index %s", number, index).isEqualTo(expected);
    assertThat(secondTable.decide(number, timestampMillis))
        .as("second table, %s", number)
        .isEqualTo(decision);
    var reply = decision.kind() == SessionDecision.Kind.ALREADY_APPLIED ? decision.reply() : null;
    if (decision.kind() == SessionDecision.Kind.ALREADY_APPLIED) {
      assertThat(reply).isEqualTo(model.get(number.session()).replies.get(number.sequence()));
    } else if (decision.kind() == SessionDecision.Kind.APPLY) {
      reply = apply(number);
    }
    client.receiveReply(number, decision.kind(), reply);
  }

  private Bytes apply(SerialNumber number) {
    var commandId = new SerialNumber(number.session(), number.sequence(), 1);
    assertThat(effects.merge(commandId, 1, Integer::sum)).as("effects of %s", number).isEqualTo(1);
    var reply = Bytes.wrap(ByteBuffer.allocate(8 + random.nextInt(40)).putLong(0, index).array());
    firstTable.applied(number, reply);
    secondTable.applied(number, reply);
    var session = model.get(number.session());
    session.replies.put(number.sequence(), reply);
    if (session.replyBytes() > limits.maxTotalReplyBytes()) {
      model.remove(number.session());
    }
    expireExcessInModel();
    return reply;
  }

  private SessionDecision.Kind decideInModel(SerialNumber number, long timestampMillis) {
    expireInModel(timestampMillis);
    var session = model.get(number.session());
    if (session == null) {
      return SessionDecision.Kind.EXPIRED;
    }
    touchInModel(number.session());
    session.lowestUnanswered = Math.max(session.lowestUnanswered, number.lowestUnanswered());
    if (number.sequence() < session.lowestUnanswered) {
      return SessionDecision.Kind.REPLY_DISCARDED;
    }
    if (session.replies.containsKey(number.sequence())) {
      return SessionDecision.Kind.ALREADY_APPLIED;
    }
    return number.sequence() >= session.lowestUnanswered + limits.maxInFlight()
        ? SessionDecision.Kind.TOO_FAR_AHEAD
        : SessionDecision.Kind.APPLY;
  }

  private void expireInModel(long timestampMillis) {
    modelClock = Math.max(modelClock, timestampMillis);
    model.values().removeIf(session -> modelClock - session.lastUsed >= limits.expireAfterMillis());
  }

  private void touchInModel(SessionId id) {
    model.get(id).lastUsed = modelClock;
    model.get(id).lastRequest = ++requestCount;
  }

  private void expireExcessInModel() {
    while (model.size() > limits.maxSessions()
        || model.values().stream().mapToLong(SessionModel::replyBytes).sum()
            > limits.maxTotalReplyBytes()) {
      var leastRecentlyUsed =
          model.values().stream()
              .min(Comparator.comparingLong(session -> session.lastRequest))
              .orElseThrow();
      model.values().remove(leastRecentlyUsed);
    }
  }

  /** The timestamp of a leader, whose clock may be wrong by up to 20 ms. */
  private long timestampMillis() {
    return nowMillis + random.nextInt(41) - 20;
  }

  private void compareTables() {
    var encoded = firstTable.encode();
    assertThat(secondTable.encode()).as("tables at index %s", index).isEqualTo(encoded);
    if (random.nextInt(20) == 0) {
      secondTable = SessionTable.decode(encoded);
    }
  }

  long expiredSessions() {
    return clients.stream().filter(client -> client.sessionExpired).count();
  }

  long crashes() {
    return clients.stream().filter(client -> client.crashed).count();
  }

  /** Returns the commands of the running clients, and requires that each command has a reply. */
  List<SerialNumber> commandsOfRunningClients() {
    var numbers = new ArrayList<SerialNumber>();
    for (var client : clients) {
      if (!client.crashed && !client.sessionExpired && client.session != null) {
        assertThat(client.replies).hasSize((int) client.nextSequence - 1);
        for (var sequence = 1L; sequence < client.nextSequence; sequence++) {
          numbers.add(new SerialNumber(client.session, sequence, 1));
        }
      }
    }
    return numbers;
  }

  /** How often each command was applied. */
  Map<SerialNumber, Integer> effects() {
    return effects;
  }
}
