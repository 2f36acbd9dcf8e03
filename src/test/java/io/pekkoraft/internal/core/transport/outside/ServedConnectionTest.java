package io.pekkoraft.internal.core.transport.outside;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.FullTier;
import io.pekkoraft.IndexedResult;
import io.pekkoraft.Keys;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.CommandFailed;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.RaftException.ResultLost;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.Seeds;
import io.pekkoraft.SumMachine.Add;
import io.pekkoraft.SumMachine.Get;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.MembershipChange;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.rules.apply.SerializedCommand;
import io.pekkoraft.internal.core.raft.serialization.PekkoCommandCodec;
import io.pekkoraft.protocol.ClientMessage;
import io.pekkoraft.protocol.SerialNumber;
import io.pekkoraft.protocol.SessionId;
import java.io.IOException;
import java.io.Serializable;
import java.io.UncheckedIOException;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.pattern.StatusReply;
import org.apache.pekko.serialization.SerializationExtension;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Tests what a node does with the bytes of an outside client, without sockets. */
@FullTier
class ServedConnectionTest {
  private static final GroupId GROUP = GroupId.of(7);
  private static final PeerId PEER = PeerId.of("p1");
  private static final SerialNumber FIRST = new SerialNumber(SessionId.of(1), 1, 1);
  private static final int MAX_REQUEST_BYTES = 100_000;
  private static final long MEMORY_BYTES = 1 << 20;
  private static final AtomicInteger CREATED = new AtomicInteger();

  private final ActorTestKit kit =
      ActorTestKit.create(
          ConfigFactory.parseString(
              """
              pekko.actor {
                allow-java-serialization = on
                warn-about-java-serializer-usage = off
                serialization-bindings."%s" = jackson-json
              }
              """
                  .formatted(Text.class.getName())));
  private final ActorRef<Object> nobody = kit.system().ignoreRef();
  private final PekkoCommandCodec codec =
      new PekkoCommandCodec(SerializationExtension.get(kit.system()));
  private final List<ClientMessage> executed = new ArrayList<>();
  private final List<BiConsumer<Object, Throwable>> callbacks = new ArrayList<>();
  private final ClientService service = newService();

  record NoCommand(int number) implements CborSerializable {
    NoCommand {
      CREATED.incrementAndGet();
    }
  }

  record JavaCommand() implements Command<Long>, Serializable {}

  /** Pekko compresses large values of {@code jackson-json}. */
  record Text(String text) implements Command<Long> {}

  record Notify(List<ActorRef<Object>> listeners) implements Command<Long>, CborSerializable {}

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
  }

  private ClientService newService() {
    var access = ClientAccess.get(kit.system());
    access.allow(
        "sum",
        new ServedGroup() {
          @Override
          public GroupView view() {
            var peers = new TreeMap<>(Map.of(PEER, new Endpoint("127.0.0.1", 1)));
            return new GroupView(GROUP, MAX_REQUEST_BYTES, PeerId.setOf("p1"), peers);
          }

          @Override
          public GroupId groupId() {
            return GROUP;
          }

          @Override
          public boolean ask(
              PeerId peer,
              Function<ActorRef<Object>, ClientMessage> request,
              Duration timeout,
              BiConsumer<Object, Throwable> callback) {
            executed.add(request.apply(nobody));
            return callbacks.add(callback);
          }
        });
    return new ClientService(
        SerializationExtension.get(kit.system()),
        access,
        new ClientService.Limits(20, 200_000, MEMORY_BYTES));
  }

  private record Frame(byte type, ByteBuffer content) {}

  private final class Client implements Wire {
    final ServedConnection connection = service.accept(this, _ -> {});
    final List<Frame> frames = new ArrayList<>();
    final List<Runnable> unread = new ArrayList<>();
    final FrameReader reader =
        new FrameReader(
            () -> Integer.MAX_VALUE,
            new ByteBudget(Long.MAX_VALUE).newShare(),
            (type, in) -> frames.add(new Frame(type, ByteBuffer.wrap(ClientFrames.readRest(in)))));
    boolean reads = true;
    boolean isClosed;

    Client send(ByteBuffer bytes) {
      connection.received(bytes);
      return this;
    }

    byte lastType() {
      return frames.getLast().type();
    }

    Throwable lastError() throws IOException {
      assertThat(lastType()).isEqualTo(ClientFrames.REPLY);
      var reply = ClientFrames.readRest(frames.getLast().content().position(Long.BYTES));
      return service.controls.readReply(reply).getError();
    }

    @Override
    public void execute(Runnable task) {
      task.run();
    }

    @Override
    public void write(byte[] bytes, Runnable whenDone) {
      if (!reads && !isClosed) {
        unread.add(whenDone);
        return;
      }
      try {
        reader.read(ByteBuffer.wrap(reads ? bytes : new byte[0]));
      } catch (ProtocolException e) {
        throw new UncheckedIOException(e);
      }
      whenDone.run();
    }

    @Override
    public void close() {
      isClosed = true;
      connection.closed("closed");
      unread.forEach(Runnable::run);
      unread.clear();
    }
  }

  private Client connect(String group) {
    return new Client().send(ClientFrames.hello(group));
  }

  private static ByteBuffer propose(Bytes command) {
    return ClientFrames.propose(RawFrames.header(1, GROUP, PEER), FIRST, command);
  }

  private ByteBuffer read() {
    var query = codec.encodeRequest(new Get());
    return ClientFrames.read(RawFrames.header(1, GROUP, PEER), ReadConsistency.lease(), query);
  }

  private ByteBuffer control(ClientMessage request) {
    var bytes = Bytes.wrap(service.controls.writeRequest(request));
    return ClientFrames.control(RawFrames.header(1, GROUP, PEER), bytes);
  }

  private void answerAll(Object result) {
    var reply = StatusReply.success(new IndexedResult<>(result, LogIndex.of(1)));
    callbacks.forEach(callback -> callback.accept(reply, null));
    callbacks.clear();
  }

  @Test
  @DisplayName("a client cannot name an actor, to which a handler would then send messages")
  void actorRefs() throws IOException {
    var command = new Notify(List.of(kit.createTestProbe().ref()));

    var client = connect("sum").send(propose(codec.encodeRequest(command)));

    assertThat(executed).isEmpty();
    assertThat(client.lastError()).hasMessageContaining("had no effect");
  }

  @Test
  @DisplayName("the unanswered requests of closed connections do not add up without limit")
  void reconnections() {
    for (var i = 0; i < 2000; i++) {
      connect("sum").send(read()).send(read()).close();
    }
    assertThat(service.usedBytes()).isLessThan(MEMORY_BYTES);

    answerAll(1L);
    assertThat(service.usedBytes()).isZero();
  }

  @Test
  @DisplayName(
      "a client can send no request of an operator, and no command that bypasses the checks")
  void adminRequests() throws IOException {
    var client = connect("sum");
    var change =
        new MembershipChange(PeerId.setOf("x"), PeerId.setOf(), PeerId.setOf(), LogIndex.ZERO);
    for (var request :
        List.<ClientMessage>of(
            new ClientMessage.ChangeMembership(change, nobody.narrow()),
            new ClientMessage.TransferLeadership(Optional.empty(), nobody.narrow()),
            new ClientMessage.TakeSnapshot(nobody.narrow()),
            new ClientMessage.SkipEntry(LogIndex.of(1), nobody.narrow()),
            new ClientMessage.RepairState(nobody.narrow()),
            new ClientMessage.Upgrade(true, nobody.narrow()),
            new ClientMessage.GetMembers(nobody.narrow()),
            new ClientMessage.GetStatus(nobody.narrow()),
            new ClientMessage.Explain(nobody.narrow()),
            new ClientMessage.ProposeOnce<>(FIRST, new Add(1), nobody.narrow()),
            new ClientMessage.Propose<>(new Add(1), nobody.narrow()))) {
      client.send(control(request));
      assertThat(executed).isEmpty();
      assertThat(client.lastError()).isInstanceOf(CommandRefused.class);
    }

    client.send(control(new ClientMessage.OpenSession(nobody.narrow())));
    assertThat(executed).singleElement().isInstanceOf(ClientMessage.OpenSession.class);
  }

  @Test
  @DisplayName("a request reaches neither an unlisted group nor another group of the same name")
  void otherGroups() throws IOException {
    var unlisted = connect("raft-placement");
    assertThat(ClientFrames.readView(unlisted.frames.getLast().content()))
        .isEqualTo(GroupView.UNKNOWN);
    assertThat(unlisted.send(read()).lastError()).isInstanceOf(NotLeader.class);

    var client = connect("sum");
    for (var id : List.of(GroupId.of(8), GroupId.NONE)) {
      var command = codec.encodeRequest(new Add(1));
      client.send(ClientFrames.propose(RawFrames.header(1, id, PEER), FIRST, command));
      assertThat(executed).isEmpty();
      assertThat(client.lastError()).isInstanceOf(NotLeader.class);
    }
  }

  @Test
  @DisplayName("a node deserializes only commands, uncompressed and without Java serialization")
  void deserialization() throws IOException {
    var text = new Text("x".repeat(50_000));
    var payloads =
        List.of(
            codec.encodeRequest(new NoCommand(1)),
            codec.encodeRequest(new Get()),
            codec.encodeRequest(new JavaCommand()),
            codec.encodeRequest(text),
            RawFrames.payload(47005, "no.such.Class", new byte[] {(byte) 0xA0}),
            RawFrames.payload(47001, "", new byte[1]),
            RawFrames.payload(-1, "", new byte[1]),
            Bytes.EMPTY);
    var client = connect("sum");
    var created = CREATED.get();

    for (var payload : payloads) {
      client.send(propose(payload));
      assertThat(executed).isEmpty();
      assertThat(client.lastError()).isInstanceOf(CommandRefused.class);
    }
    assertThat(CREATED).hasValue(created);

    client.send(propose(service.payloads.encode(text, codec)));
    assertThat(codec.decode(lastLoggedBytes())).isEqualTo(text);
  }

  private Bytes lastLoggedBytes() {
    var command = ((ClientMessage.ProposeOnce<?>) executed.getLast()).command();
    return ((SerializedCommand<?>) command).bytes();
  }

  record NewerAdd(long number, long factor) implements Command<Long>, CborSerializable {}

  @Test
  @DisplayName("a field that the node's class lacks does not reach the log")
  void unknownFields() {
    var own = codec.encodeRequest(new Add(1));
    var newer = PekkoCommandCodec.Parts.of(codec.encodeRequest(new NewerAdd(1, 7)));
    var client = connect("sum").send(propose(own));

    client.send(propose(RawFrames.payload(47005, Add.class.getName(), newer.bytes())));

    assertThat(executed).hasSize(2);
    assertThat(lastLoggedBytes()).isEqualTo(own);
  }

  @Test
  @DisplayName("an error keeps its type, but shows nothing of the node")
  void errors() throws IOException {
    var secret = "/var/lib/secret";
    var client = connect("sum");
    for (var error :
        List.of(
            new NotLeader(secret, Optional.of(PEER)),
            new Overloaded(secret),
            new OutcomeUnknown(secret),
            new ResultLost(secret),
            new CommandRefused(CommandRefused.Reason.DISK_FULL, secret),
            new CommandRefused(CommandRefused.Reason.NOT_SERIALIZABLE, secret))) {
      client.send(read());
      callbacks.removeLast().accept(StatusReply.error(error), null);
      assertThat(client.lastError()).isInstanceOf(error.getClass()).hasMessageNotContaining(secret);
    }

    client.send(read());
    callbacks.removeLast().accept(null, new IOException(secret));
    assertThat(client.lastError())
        .isInstanceOf(OutcomeUnknown.class)
        .hasMessageNotContaining(secret);

    client.send(read());
    callbacks.removeLast().accept(StatusReply.error(new CommandFailed("No such key", null)), null);
    assertThat(client.lastError()).hasMessage("No such key");
  }

  @Test
  @DisplayName("a length beyond the limit closes the connection before any content arrives")
  void oversizedLengths() {
    var overhead = ClientFrames.MAX_OVERHEAD_BYTES;
    assertThat(new Client().send(length(overhead + 1)).isClosed).isTrue();
    for (var size : List.of(MAX_REQUEST_BYTES + overhead + 1, -1, 0, 4)) {
      assertThat(connect("sum").send(length(size)).isClosed).as("%d bytes", size).isTrue();
    }
    assertThat(connect("sum").send(length(MAX_REQUEST_BYTES)).isClosed).isFalse();
  }

  private static ByteBuffer length(int size) {
    return RawFrames.prefix(size);
  }

  @Test
  @DisplayName("a client that never reads gets bounded memory, and another client is still served")
  void neverReads() {
    var greedy = connect("sum");
    greedy.reads = false;
    for (var i = 0; i < 100; i++) {
      greedy.send(read());
      answerAll("x".repeat(50_000));
    }
    assertThat(service.usedBytes()).isLessThan(MEMORY_BYTES / 4);

    var other = connect("sum").send(read());
    answerAll("x".repeat(50_000));
    assertThat(other.lastType()).isEqualTo(ClientFrames.RESULT);

    for (var i = 0; i <= ServedConnection.MAX_IDLE_TICKS; i++) {
      greedy.send(ClientFrames.ping()).connection.tick();
    }
    assertThat(greedy.isClosed).isTrue();
    assertThat(service.usedBytes()).isZero();
  }

  @Test
  @DisplayName("a command whose reply is dropped is reported as executed, and a refused one is not")
  void busy() {
    var client = connect("sum");
    var command = codec.encodeRequest(new Add(1));
    for (var i = 0; i < 1000; i++) {
      client.send(propose(command));
    }
    assertThat(executed).hasSizeBetween(10, 500);
    assertThat(client.lastType()).isEqualTo(ClientFrames.BUSY);
    assertThat(client.frames.getLast().content().get(Long.BYTES)).isZero();

    service.replies.newShare().tryAcquire((int) MEMORY_BYTES);
    answerAll("x".repeat(50_000));
    assertThat(client.lastType()).isEqualTo(ClientFrames.BUSY);
    assertThat(client.frames.getLast().content().get(Long.BYTES)).isOne();
  }

  @Test
  @DisplayName("silent and trickling clients are disconnected, which makes room for others")
  void slowClients() {
    var clients = new ArrayList<Client>();
    while (clients.size() < service.limits.maxClients()) {
      clients.add(connect("sum"));
    }
    assertThat(connect("sum").lastType()).isEqualTo(ClientFrames.REFUSED);

    var silent = clients.get(0);
    var trickling = clients.get(1).send(length(1000));
    var idle = clients.get(2);
    for (var i = 0; i <= ServedConnection.MAX_FRAME_TICKS; i++) {
      assertThat(silent.isClosed).isEqualTo(i > ServedConnection.MAX_IDLE_TICKS);
      silent.connection.tick();
      trickling.send(ByteBuffer.allocate(1)).connection.tick();
      idle.send(ClientFrames.ping()).connection.tick();
    }
    assertThat(trickling.isClosed).isTrue();
    assertThat(idle.isClosed).isFalse();
    assertThat(connect("sum").lastType()).isEqualTo(ClientFrames.VIEW);
  }

  @Test
  @DisplayName("fuzzed frames are answered or close the connection, and leak no memory")
  void fuzz() {
    var poll =
        new ClientMessage.PollKeys(
            GROUP, Keys.prefix("/a"), LogIndex.ZERO, Optional.of(PEER), 1, nobody.narrow());
    var samples =
        List.of(
            ClientFrames.hello("sum"),
            propose(codec.encodeRequest(new Add(1))),
            propose(codec.encodeRequest(new Text("abc"))),
            read(),
            control(poll),
            control(new ClientMessage.KeepAlive(SessionId.of(1), 1, nobody.narrow())));
    var closed = 0;
    for (var seed = 1; seed <= 1500 * Seeds.count(8); seed++) {
      var random = new SplittableRandom(seed);
      var client = random.nextInt(10) == 0 ? new Client() : connect("sum");
      var sample = samples.get(random.nextInt(samples.size())).array();
      // Most frames get a new checksum, so that the mutation reaches the parser behind it.
      var isSealed = random.nextInt(5) > 0;
      var bytes = mutated(sample, isSealed ? RawFrames.TYPE_OFFSET : 0, random);
      if (isSealed) {
        bytes =
            RawFrames.of(
                    bytes[RawFrames.TYPE_OFFSET],
                    Arrays.copyOfRange(bytes, ClientFrames.HEADER_BYTES, bytes.length))
                .array();
      }
      var before = client.frames.size();

      for (var from = 0; from < bytes.length; ) {
        var count = 1 + random.nextInt(bytes.length - from);
        client.send(ByteBuffer.wrap(bytes, from, count));
        from += count;
      }

      if (!isSealed
          && !Arrays.equals(
              bytes, 0, Math.min(bytes.length, sample.length), sample, 0, sample.length)) {
        assertThat(callbacks).as("seed %d has a wrong checksum", seed).isEmpty();
      }
      answerAll(1L);
      if (isSealed && bytes[RawFrames.TYPE_OFFSET] != ClientFrames.PING) {
        assertThat(client.frames).as("the answers for seed %d", seed).hasSize(before + 1);
      }
      closed += client.isClosed ? 1 : 0;
      client.close();
      assertThat(service.usedBytes()).as("the memory after seed %d", seed).isZero();
    }
    assertThat(closed).isGreaterThan(100);
    assertThat(executed)
        .hasSizeGreaterThan(50)
        .allMatch(it ->
            it instanceof ClientMessage.SessionRequest
                || it instanceof ClientMessage.ReadWithIndex
                || it instanceof ClientMessage.Poll);
  }

  private static byte[] mutated(byte[] sample, int from, SplittableRandom random) {
    var size = random.nextInt(4) == 0 ? random.nextInt(from + 1, sample.length + 8) : sample.length;
    var bytes = Arrays.copyOf(sample, size);
    for (var left = random.nextInt(3); left >= 0; left--) {
      var at = random.nextInt(from, size);
      switch (random.nextInt(3)) {
        case 0 -> bytes[at] ^= (byte) (1 << random.nextInt(8));
        case 1 -> bytes[at] = (byte) random.nextInt();
        default -> Arrays.fill(bytes, at, Math.min(size, at + 4), (byte) -random.nextInt(2));
      }
    }
    return bytes;
  }
}
