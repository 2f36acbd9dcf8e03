package io.pekkoraft.internal.core.common.pekko;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonTypeName;
import com.fasterxml.jackson.annotation.JsonValue;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.dataformat.cbor.CBORFactory;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.CborSerializable;
import io.pekkoraft.Query;
import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.internal.core.raft.serialization.Deserializer;
import io.pekkoraft.internal.core.raft.serialization.PekkoCommandCodec;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.time.OffsetDateTime;
import java.time.ZonedDateTime;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.event.Logging;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.serialization.jackson.JacksonMigration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.pcollections.AmortizedPQueue;
import org.pcollections.HashTreePMap;
import org.pcollections.OrderedPSet;
import org.pcollections.PMap;
import org.pcollections.PQueue;
import org.pcollections.PSet;
import org.pcollections.TreePMap;

class CborValueSerializerTest {
  private static final int JACKSON_CBOR = 33;
  private static final ObjectMapper CBOR = new ObjectMapper(new CBORFactory());

  private static final ActorTestKit KIT =
      ActorTestKit.create(
          ConfigFactory.parseString(
              """
              pekko.actor.serialization-bindings."TEST$OwnMarker" = jackson-cbor
              pekko.serialization.jackson {
                allowed-class-prefix = ["TEST$Unbound"]
                jackson-cbor {
                  jackson-modules = [
                    "com.fasterxml.jackson.module.paramnames.ParameterNamesModule"
                    "com.fasterxml.jackson.datatype.jdk8.Jdk8Module"
                    "com.fasterxml.jackson.datatype.jsr310.JavaTimeModule"
                    "TEST$OwnModule"
                  ]
                  serialization-features.WRITE_ENUMS_USING_INDEX = on
                  migrations."TEST$Renamed" = "TEST$Rename"
                }
              }
              """
                  .replace("TEST", CborValueSerializerTest.class.getName())));

  private final Serialization serialization = SerializationExtension.get(KIT.system());
  private final PekkoCommandCodec codec = new PekkoCommandCodec(serialization);

  @AfterAll
  static void stop() {
    KIT.shutdownTestKit();
  }

  @Test
  @DisplayName("a result without a marker causes no warning about Java serialization")
  void noWarningForUnboundClass() {
    var serializer = CborValueSerializer.of(serialization);
    var probe = KIT.createTestProbe(Logging.Warning.class);
    var events = KIT.system().classicSystem().eventStream();
    var subscriber = Adapter.toClassic(probe.ref());
    events.subscribe(subscriber, Logging.Warning.class);

    assertThat(serializer.hasBinding(List.of(1, 2, 3))).isFalse();

    Logging.getLogger(events, "test").warning("the end");
    assertThat(probe.receiveMessage().message()).isEqualTo("the end");
    events.unsubscribe(subscriber);
  }

  record ManyJobs(Map<String, Phase> phases) implements CborSerializable {}

  @Test
  @DisplayName("a value of more than 1 MiB is read by the same rules as a small one")
  void largeValue() {
    var phases = new LinkedHashMap<String, Phase>();
    for (var number = 50_000; number > 0; number--) {
      phases.put("job-" + number, new Running("worker-" + number));
    }
    var serializer = CborValueSerializer.of(serialization);
    var value = new ManyJobs(phases);
    var bytes = serializer.toBinary(value);

    var copy = (ManyJobs) serializer.fromBinary(bytes, serializer.manifest(value));

    assertThat(bytes.length).isGreaterThan(1 << 20);
    assertThat(List.copyOf(copy.phases().entrySet())).isEqualTo(List.copyOf(phases.entrySet()));
  }

  sealed interface Phase {}

  record Waiting() implements Phase {}

  sealed interface Started extends Phase {}

  record Running(String worker) implements Started {}

  enum Ended implements Started, CborSerializable {
    DONE,
    CANCELLED {}
  }

  interface Payment {
    record Failed(int code) implements Phase {}
  }

  interface Delivery {
    record Failed(int code) implements Phase {}
  }

  @JsonTypeName("Paused")
  record Suspended() implements Phase {}

  non-sealed interface Custom extends Phase {}

  record Plugin() implements Custom {}

  record Jobs(List<Phase> phases) implements CborSerializable {}

  @Test
  @DisplayName("the subtypes of nested sealed types are stored under short names, and read back")
  void sealedTypes() throws IOException {
    var jobs =
        new Jobs(
            List.of(
                new Waiting(),
                new Running("w"),
                Ended.CANCELLED,
                new Payment.Failed(1),
                new Delivery.Failed(1),
                new Suspended()));

    assertThat(copy(jobs)).isEqualTo(jobs);
    assertThat(json(jobs))
        .isEqualTo(
            "{'phases':[{'@type':'Waiting'},{'@type':'Running','worker':'w'},['Ended',1],"
                + "{'@type':'Payment.Failed','code':1},{'@type':'Delivery.Failed','code':1},"
                + "{'@type':'Paused'}]}");
    assertThat(copy(Ended.CANCELLED)).isSameAs(Ended.CANCELLED);
  }

  @Test
  @DisplayName("a name in the data selects exactly one permitted subtype, or is rejected")
  void unknownNames() throws IOException {
    for (var name : List.of("Failed", "java.lang.ProcessBuilder", Plugin.class.getName())) {
      assertThatThrownBy(() -> read(Jobs.class, "{'phases':[{'@type':'" + name + "'}]}"))
          .hasMessageContainingAll(name, "Payment.Failed", "@JsonTypeName");
    }
    assertThat(read(Jobs.class, "{'phases':[{'@type':'CborValueSerializerTest.Waiting'}]}"))
        .isEqualTo(new Jobs(List.of(new Waiting())));
    assertThatThrownBy(() -> copy(new Jobs(List.of(new Plugin()))))
        .hasMessageContainingAll(Plugin.class.getName(), "non-sealed");
  }

  sealed interface Tree<T> {}

  record Leaf<T>(T value) implements Tree<T> {}

  record Fork<T>(PMap<String, Tree<T>> children) implements Tree<T> {}

  record Forest(Tree<Phase> phases, Optional<Tree<Long>> numbers) implements CborSerializable {}

  @Test
  @DisplayName("a generic and recursive sealed type keeps its type arguments")
  void genericSealedTypes() {
    var forest =
        new Forest(
            new Fork<>(HashTreePMap.singleton("a", new Leaf<>(new Running("w")))),
            Optional.of(new Leaf<>(1L)));

    assertThat(copy(forest)).isEqualTo(forest);
  }

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "kind")
  @JsonSubTypes(@JsonSubTypes.Type(value = Circle.class, name = "circle"))
  sealed interface Listed {}

  record Circle(int radius) implements Listed {}

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "kind")
  sealed interface Unlisted {}

  @JsonTypeName("square")
  record Square(int side) implements Unlisted {}

  record Shapes(Listed listed, Unlisted unlisted) implements CborSerializable {}

  @Test
  @DisplayName("an explicit @JsonTypeInfo decides the format, and needs no list of subtypes")
  void explicitTypeInfo() throws IOException {
    var shapes = new Shapes(new Circle(1), new Square(2));

    assertThat(copy(shapes)).isEqualTo(shapes);
    assertThat(json(shapes))
        .isEqualTo("{'listed':{'kind':'circle','radius':1},'unlisted':{'kind':'square','side':2}}");
  }

  record Queues(Set<String> names, HashSet<String> more, PMap<String, PSet<String>> persistent)
      implements CborSerializable {
    public List<String> getFirstTwo() {
      return List.copyOf(names).subList(0, 2);
    }
  }

  @Test
  @DisplayName("sets keep their order, and persistent collections their implementation")
  void order() {
    var names = List.of("zoe", "max", "ada", "bo");
    var read =
        copy(
            new Queues(
                Collections.unmodifiableSet(new LinkedHashSet<>(names)),
                new LinkedHashSet<>(names),
                TreePMap.singleton("q", OrderedPSet.from(names))));

    assertThat(read.names()).containsExactlyElementsOf(names);
    assertThat(read.more()).containsExactlyElementsOf(names);
    assertThat(read.persistent()).isInstanceOf(TreePMap.class);
    assertThat(read.persistent().get("q").plus("al"))
        .containsExactly("zoe", "max", "ada", "bo", "al");
  }

  @Test
  @DisplayName("a field can change from Map to PMap, and a record's helper methods are not stored")
  void formatOfCollections() throws IOException {
    var stored = "{'names':[],'more':[],'persistent':{'q':['ada']}}";

    assertThat(json(read(Queues.class, stored))).isEqualTo(stored);
  }

  record Sku(@JsonValue String value) {}

  record Stock(Map<Sku, Long> counts, PQueue<String> orders) implements CborSerializable {}

  @Test
  @DisplayName("a record with @JsonValue is a key, as the guide says, and a PQueue keeps its order")
  void keysAndQueues() {
    var orders = AmortizedPQueue.<String>empty().plus("a").plus("b").plus("c").minus().plus("d");
    var read = copy(new Stock(Map.of(new Sku("tea"), 1L), orders));

    assertThat(read.counts()).isEqualTo(Map.of(new Sku("tea"), 1L));
    assertThat(read.orders()).containsExactly("b", "c", "d");
  }

  record Times(ZonedDateTime zoned, OffsetDateTime offset) implements CborSerializable {}

  @Test
  @DisplayName("times keep their zone and their offset")
  void timeZones() {
    var zoned = ZonedDateTime.parse("2026-10-25T02:30+01:00[Europe/Berlin]");
    var times = new Times(zoned, zoned.toOffsetDateTime());

    assertThat(copy(times)).isEqualTo(times);
  }

  interface OwnMarker {}

  record Own(Set<String> names, Phase phase) implements OwnMarker {}

  @Test
  @DisplayName("a class that the application binds to jackson-cbor is written and read as before")
  void ownBinding() throws IOException {
    var own = new Own(Set.of("a"), new Running("w"));

    assertThat(serialization.findSerializerFor(own).identifier()).isEqualTo(JACKSON_CBOR);
    assertThat(json(own)).isEqualTo("{'names':['a'],'phase':{'worker':'w'}}");
    assertThat(copy(new Own(Set.of("a"), null)).names()).isExactlyInstanceOf(HashSet.class);
  }

  sealed interface Money {}

  record Cents(int amount) implements Money {}

  static final class MoneyWriter extends JsonSerializer<Money> {
    @Override
    public void serialize(Money money, JsonGenerator out, SerializerProvider provider)
        throws IOException {
      out.writeNumber(((Cents) money).amount());
    }
  }

  static final class MoneyReader extends JsonDeserializer<Money> {
    @Override
    public Money deserialize(JsonParser in, DeserializationContext context) throws IOException {
      return new Cents(in.getIntValue());
    }
  }

  static final class WorkerWriter extends JsonSerializer<Phase> {
    @Override
    public void serialize(Phase phase, JsonGenerator out, SerializerProvider provider)
        throws IOException {
      out.writeString(((Running) phase).worker());
    }
  }

  static final class WorkerReader extends JsonDeserializer<Phase> {
    @Override
    public Phase deserialize(JsonParser in, DeserializationContext context) throws IOException {
      return new Running(in.getText());
    }
  }

  public static final class OwnModule extends SimpleModule {
    public OwnModule() {
      addSerializer(Money.class, new MoneyWriter());
      addDeserializer(Money.class, new MoneyReader());
    }
  }

  record Invoice(
      List<Money> lines,
      @JsonSerialize(using = WorkerWriter.class) @JsonDeserialize(using = WorkerReader.class)
          Phase phase)
      implements CborSerializable {}

  @Test
  @DisplayName("the application's own serializers for a sealed type apply to the marker")
  void ownSerializers() throws IOException {
    var invoice = new Invoice(List.of(new Cents(5)), new Running("w"));

    assertThat(json(invoice)).isEqualTo("{'lines':[5],'phase':'w'}");
    assertThat(copy(invoice)).isEqualTo(invoice);
  }

  record Crew(
      @JsonSerialize(contentUsing = WorkerWriter.class)
          @JsonDeserialize(contentUsing = WorkerReader.class)
          List<Phase> list,
      @JsonSerialize(contentUsing = WorkerWriter.class)
          @JsonDeserialize(contentUsing = WorkerReader.class)
          PMap<String, Phase> map,
      @JsonSerialize(contentUsing = WorkerWriter.class)
          @JsonDeserialize(contentUsing = WorkerReader.class)
          Optional<Phase> optional,
      List<Phase> plain)
      implements CborSerializable {}

  @Test
  @DisplayName("a property may name its own serializer for elements of a sealed type")
  void ownSerializersOfElements() throws IOException {
    Phase phase = new Running("w");
    var crew =
        new Crew(
            List.of(phase), TreePMap.singleton("a", phase), Optional.of(phase), List.of(phase));

    assertThatCode(() -> copy(crew)).doesNotThrowAnyException();
    assertThat(copy(crew)).isEqualTo(crew);
    assertThat(json(crew))
        .isEqualTo(
            "{'list':['w'],'map':['TreePMap',{'a':'w'}],'optional':'w',"
                + "'plain':[{'@type':'Running','worker':'w'}]}");
  }

  record Renamed(Phase current) implements CborSerializable {}

  public static final class Rename extends JacksonMigration {
    @Override
    public int currentVersion() {
      return 2;
    }

    @Override
    public JsonNode transform(int version, JsonNode json) {
      return ((ObjectNode) json).set("current", json.get("phase"));
    }
  }

  record Unbound(int number) {}

  @Test
  @DisplayName("the migrations and the allowed classes of jackson-cbor apply to the marker")
  void migrationsAndAllowedClasses() throws IOException {
    var renamed = new Renamed(new Waiting());

    assertThat(read(Renamed.class, "{'phase':{'@type':'Waiting'}}")).isEqualTo(renamed);
    assertThat(copy(renamed)).isEqualTo(renamed);
    assertThat(read(Unbound.class, "{'number':1}")).isEqualTo(new Unbound(1));
    assertThatThrownBy(() -> read(Cents.class, "1")).hasMessageContaining("allowed");
  }

  @Test
  @DisplayName("the codec for entries of 0.3.0 writes with jackson-cbor, and the data is readable")
  void release030() throws IOException {
    var old = codec.asInRelease030();
    var invoice = new Invoice(List.of(new Cents(5)), null);
    var parts = PekkoCommandCodec.Parts.of(old.encode(new Jobs(List.of(new Waiting()))));

    assertThat(parts.serializerId()).isEqualTo(JACKSON_CBOR);
    assertThat(CBOR.readTree(parts.bytes())).hasToString("{\"phases\":[{}]}");
    assertThat(codec.decode(old.encode(invoice))).isEqualTo(invoice);
  }

  record Accounts(PMap<String, Long> cents, Set<String> names) implements CborSerializable {}

  record OwnAccounts(PMap<String, Long> cents) implements OwnMarker {}

  @Test
  @DisplayName("data of 0.3.0 is readable after a field has changed from Map to PMap")
  void persistentCollectionsInOldData() throws IOException {
    var accounts = new Accounts(HashTreePMap.singleton("ada", 5L), Set.of("ada"));
    var bytes = CBOR.writeValueAsBytes(Map.of("cents", Map.of("ada", 5), "names", List.of("ada")));
    var manifest = Accounts.class.getName();
    var snapshot = new ByteArrayOutputStream();
    var out = new DataOutputStream(snapshot);
    out.writeInt(JACKSON_CBOR);
    out.writeUTF(manifest);
    out.write(bytes);
    var format = SnapshotFormat.serialized(serialization);
    var payloads = Deserializer.of(serialization);

    assertThat(format.read(new ByteArrayInputStream(snapshot.toByteArray()))).isEqualTo(accounts);
    // The second value is read by the cached reader.
    for (var i = 0; i < 2; i++) {
      var read = (Accounts) payloads.read(bytes, JACKSON_CBOR, manifest);
      assertThat(read).isEqualTo(accounts);
      assertThat(read.names()).isExactlyInstanceOf(HashSet.class);
    }
    assertThatThrownBy(() -> codec.asInRelease030().encodeAndReadBack(accounts))
        .hasMessageContaining("PMap");
    assertThatThrownBy(() -> payloads.read(bytes, JACKSON_CBOR, OwnAccounts.class.getName()))
        .hasMessageContaining("PMap");
  }

  record Page<T>(List<T> items) implements CborSerializable {}

  record FindPage() implements Query<Optional<Page<Running>>> {}

  @Test
  @DisplayName("a generic result keeps its type arguments inside an Optional")
  void genericResultInOptional() {
    for (var result :
        List.of(Optional.of(new Page<>(List.of(new Running("w")))), Optional.empty())) {
      assertThat(codec.decodeResult(codec.encodeResult(result, FindPage.class))).isEqualTo(result);
    }
  }

  @SuppressWarnings("unchecked")
  private <T> T copy(T value) {
    return (T) codec.decode(codec.encode(value));
  }

  private String json(Object value) throws IOException {
    return CBOR.readTree(serialization.serialize(value).get()).toString().replace('"', '\'');
  }

  private Object read(Class<?> type, String json) throws IOException {
    var bytes = CBOR.writeValueAsBytes(new ObjectMapper().readTree(json.replace('\'', '"')));
    return serialization.deserialize(bytes, CborValueSerializer.IDENTIFIER, type.getName()).get();
  }
}
