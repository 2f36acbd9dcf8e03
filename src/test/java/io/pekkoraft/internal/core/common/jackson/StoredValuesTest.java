package io.pekkoraft.internal.core.common.jackson;

import static com.fasterxml.jackson.annotation.JsonTypeInfo.As.EXISTING_PROPERTY;
import static com.fasterxml.jackson.annotation.JsonTypeInfo.Id.NAME;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonAnySetter;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonTypeName;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.dataformat.cbor.CBORFactory;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.CborSerializable;
import io.pekkoraft.Command;
import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.internal.core.common.pekko.CborValueSerializer;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.serialization.Deserializer;
import io.pekkoraft.internal.core.raft.serialization.PekkoCommandCodec;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.time.DayOfWeek;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.serialization.jackson.JacksonMigration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how data is read that an earlier release of the application or the library has stored. */
class StoredValuesTest {
  private static final int JACKSON_CBOR = 33;
  private static final int OWN = CborValueSerializer.IDENTIFIER;

  @AutoClose("shutdownTestKit")
  private static final ActorTestKit KIT =
      ActorTestKit.create(
          // Without a name, Pekko would initialize this class in a second class loader for a
          // mutant.
          "stored-values",
          ConfigFactory.parseString(
              """
              pekko.actor.serialization-bindings."TEST$OwnBinding" = jackson-cbor
              pekko.serialization.jackson.migrations {
                "TEST$Migrated" = "TEST$Rename"
                "TEST$MigratedBooking" = "TEST$AddTypeId"
              }
              """
                  .replace("TEST", StoredValuesTest.class.getName())));

  private final Serialization serialization = SerializationExtension.get(KIT.system());

  record Account(String owner, long cents) implements CborSerializable {}

  @JsonIgnoreProperties(ignoreUnknown = true)
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Lenient(String owner, long cents) implements CborSerializable {}

  static final class Mutable implements CborSerializable {
    String owner;
    long cents;
  }

  sealed interface Product {}

  record Savings(String owner, long cents) implements Product {}

  record Bank(Map<String, List<Product>> products, String name) implements CborSerializable {}

  @ParameterizedTest
  @ValueSource(ints = {OWN, JACKSON_CBOR})
  @DisplayName("a renamed field fails each read, which names the field and the annotation")
  void renamedField(int serializer) throws IOException {
    for (var type : List.of(Account.class, Lenient.class, Mutable.class)) {
      // The first read that succeeds switches the class to a cached reader.
      for (var round = 0; round < 2; round++) {
        assertThatThrownBy(() -> read(serializer, type, "{'owner':'ann','balance':42}"))
            .hasMessageContainingAll(
                type.getName(), "[cents]", "@JsonAlias(\"balance\")", "JacksonMigration");
        read(serializer, type, "{'owner':'ann','cents':42}");
      }
    }
    var snapshot = payload(serializer, Account.class, "{'balance':42,'owner':'ann'}").toArray();
    assertThatThrownBy(
            () -> SnapshotFormat.serialized(serialization).read(new ByteArrayInputStream(snapshot)))
        .hasMessageContaining("@JsonAlias(\"balance\")");
  }

  static sealed class Animal {
    String name;
  }

  static final class Dog extends Animal {}

  record Adopted(Animal animal) implements CborSerializable {}

  @Test
  @DisplayName("an object that was stored before its class was sealed is read as that class")
  void sealedLater() throws IOException {
    var adopted = (Adopted) read(OWN, Adopted.class, "{'animal':{'name':'Rex'}}");

    assertThat(adopted.animal()).isExactlyInstanceOf(Animal.class);
    assertThat(adopted.animal().name).isEqualTo("Rex");
    assertThatThrownBy(() -> read(OWN, Adopted.class, "{'animal':{'@type':'Cat','name':'Tom'}}"))
        .hasMessageContaining("Cat");
  }

  record GetAccounts() implements Command<Map<String, Account>> {}

  @Test
  @DisplayName("a renamed field is found in a nested subtype, and in a value without a marker")
  void renamedNestedField() {
    var stored =
        "{'products':{'secret':[{'@type':'Savings','balance':42,'owner':'a'}]},'name':'b'}";
    assertThatThrownBy(() -> read(OWN, Bank.class, stored))
        .hasMessageContainingAll(Savings.class.getName(), "[balance]", "[cents]")
        .hasMessageNotContaining("secret");

    var serializer = CborValueSerializer.of(serialization);
    var type = serializer.declaredType(GetAccounts.class, Command.class);
    assertThatThrownBy(() -> serializer.read(cbor("[{'a':{'owner':'a','balance':42}}]"), type))
        .hasMessageContaining("@JsonAlias(\"balance\")");
  }

  record Aliased(@JsonAlias("balance") long cents) implements CborSerializable {}

  @JsonIgnoreProperties("balance")
  record Replaced(long cents) implements CborSerializable {}

  record Migrated(long cents) implements CborSerializable {}

  public static final class Rename extends JacksonMigration {
    @Override
    public int currentVersion() {
      return 2;
    }

    @Override
    public JsonNode transform(int version, JsonNode json) {
      return ((ObjectNode) json).set("cents", json.get("balance"));
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {OWN, JACKSON_CBOR})
  @DisplayName("each remedy that the error names opens the data")
  void remedies(int serializer) throws IOException {
    assertThat(read(serializer, Aliased.class, "{'balance':42,'gone':1}"))
        .isEqualTo(new Aliased(42));
    assertThat(read(serializer, Migrated.class, "{'balance':42}")).isEqualTo(new Migrated(42));
    assertThat(read(serializer, Replaced.class, "{'balance':42}")).isEqualTo(new Replaced(0));
  }

  @ParameterizedTest
  @ValueSource(ints = {OWN, JACKSON_CBOR})
  @DisplayName("a field may be only added, or only removed, even beside an omitted null")
  void addedOrRemovedField(int serializer) throws IOException {
    assertThat(read(serializer, Account.class, "{'cents':1}")).isEqualTo(new Account(null, 1));
    assertThat(read(serializer, Account.class, "{'gone':{'a':[1]},'owner':'ann','cents':1}"))
        .isEqualTo(new Account("ann", 1));
    assertThat(read(serializer, Lenient.class, "{'cents':1,'gone':2}"))
        .isEqualTo(new Lenient(null, 1));
  }

  @Test
  @DisplayName("one class may gain a field while another class loses one")
  void changesOfDifferentClasses() throws IOException {
    assertThat(
            read(
                OWN,
                Bank.class,
                "{'products':{'a':[{'@type':'Savings','owner':'ann','cents':1,'name':'gone'}]}}"))
        .isEqualTo(new Bank(Map.of("a", List.of(new Savings("ann", 1))), null));
  }

  record WithGetter(long cents, String note) implements CborSerializable {
    public long getEuros() {
      return cents / 100;
    }
  }

  @Test
  @DisplayName("a getter that 0.3.0 stored is no unknown field, but hides no later rename")
  void storedGetter() throws IOException {
    assertThat(read(JACKSON_CBOR, WithGetter.class, "{'cents':100,'euros':1}"))
        .isEqualTo(new WithGetter(100, null));
    assertThatThrownBy(() -> read(OWN, WithGetter.class, "{'euros':1,'note':''}"))
        .hasMessageContaining("@JsonAlias(\"euros\")");
  }

  static final class KeptGetter implements CborSerializable {
    long cents;

    public long getBalance() {
      return cents;
    }
  }

  record KeptRecordGetter(long cents) implements CborSerializable {
    public long getBalance() {
      return cents;
    }
  }

  static final class Grown implements CborSerializable {
    long cents;
    long limit;

    public long getEuros() {
      return cents / 100;
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {OWN, JACKSON_CBOR})
  @DisplayName("a getter with a field's former name hides no rename, and allows an added field")
  void getterWithFormerName(int serializer) throws IOException {
    for (var type : List.of(KeptGetter.class, KeptRecordGetter.class)) {
      assertThatThrownBy(() -> read(serializer, type, "{'balance':42}"))
          .hasMessageContainingAll("[cents]", "@JsonAlias(\"balance\")");
    }
    assertThat(read(serializer, Grown.class, "{'cents':200,'euros':2}"))
        .hasFieldOrPropertyWithValue("cents", 200L);
  }

  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Sparse(String owner, Long cents, String note) implements CborSerializable {}

  @ParameterizedTest
  @ValueSource(ints = {OWN, JACKSON_CBOR})
  @DisplayName("a field that may be omitted counts as renamed if it could hold an unknown value")
  void renamedOmittableField(int serializer) throws IOException {
    for (var renamed :
        List.of("{'owner':'a','balance':42}", "{'owner':'a','note':'n','balance':42}")) {
      assertThatThrownBy(() -> read(serializer, Sparse.class, renamed))
          .hasMessageContainingAll(
              "[cents]", "@JsonAlias(\"balance\")", "@JsonIgnoreProperties(\"balance\")");
    }
    for (var removed :
        List.of("{'owner':'a','gone':'text','note':'n'}", "{'owner':'a','gone':null,'note':'n'}")) {
      assertThat(read(serializer, Sparse.class, removed)).isEqualTo(new Sparse("a", null, "n"));
    }
  }

  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Plan(Instant due, DayOfWeek day, List<Long> ids) implements CborSerializable {}

  @ParameterizedTest
  @ValueSource(ints = {OWN, JACKSON_CBOR})
  @DisplayName("a field may be removed if no omitted field can be read from its value")
  void removedBesideOmittedField(int serializer) throws IOException {
    for (var gone : List.of("'text'", "['text']", "{'a':1}")) {
      assertThat(read(serializer, Plan.class, "{'gone':" + gone + "}"))
          .isEqualTo(new Plan(null, null, null));
    }
    assertThatThrownBy(() -> read(serializer, Plan.class, "{'gone':'MONDAY'}"))
        .hasMessageContaining("[day]");
  }

  record Tagged(
      @JsonTypeInfo(use = NAME, property = "kind", visible = true)
          @JsonSubTypes(@JsonSubTypes.Type(value = Sparse.class, name = "sparse"))
          Object content)
      implements CborSerializable {}

  @ParameterizedTest
  @ValueSource(ints = {OWN, JACKSON_CBOR})
  @DisplayName("a type id that a property declares is not taken for an omitted field's former name")
  void visibleTypeId(int serializer) throws IOException {
    assertThat(read(serializer, Tagged.class, "{'content':{'kind':'sparse','cents':1}}"))
        .isEqualTo(new Tagged(new Sparse(null, 1L, null)));
  }

  record Holding(@JsonIgnoreProperties(value = "old", ignoreUnknown = true) List<Account> accounts)
      implements CborSerializable {}

  @ParameterizedTest
  @ValueSource(ints = {OWN, JACKSON_CBOR})
  @DisplayName("ignoreUnknown on a property hides no rename")
  void ignoreUnknownOnProperty(int serializer) throws IOException {
    assertThatThrownBy(
            () -> read(serializer, Holding.class, "{'accounts':[{'owner':'a','balance':42}]}"))
        .hasMessageContainingAll("[cents]", "@JsonAlias(\"balance\")");
    assertThat(read(serializer, Holding.class, "{'accounts':[{'owner':'a','old':42}]}"))
        .isEqualTo(new Holding(List.of(new Account("a", 0))));
  }

  record Flat(long id, @JsonUnwrapped Account account, @JsonUnwrapped(prefix = "x_") Grown extra)
      implements CborSerializable {}

  @JsonIgnoreProperties("gone")
  static final class Flatter implements CborSerializable {
    @JsonUnwrapped Aliased aliased;

    @JsonUnwrapped(prefix = "a_")
    Middle middle;
  }

  static final class Middle {
    long id;

    @JsonUnwrapped(prefix = "b_")
    Mutable inner;
  }

  @ParameterizedTest
  @ValueSource(ints = {OWN, JACKSON_CBOR})
  @DisplayName("a rename is found inside and beside an unwrapped object")
  void renamedUnwrappedField(int serializer) {
    var flat = "{'id':1,'owner':'a','cents':2,'x_cents':300,'x_limit':4}";
    for (var field : List.of("id", "cents", "x_limit")) {
      assertThatThrownBy(() -> read(serializer, Flat.class, flat.replace("'" + field, "'former")))
          .hasMessageContainingAll("[" + field + "]", "@JsonAlias(\"former\")");
    }
    var nested = "{'cents':1,'a_id':2,'a_b_owner':'a','a_b_balance':3}";
    assertThatThrownBy(() -> read(serializer, Flatter.class, nested))
        .hasMessageContainingAll("[a_b_balance]", "[a_b_cents]");
  }

  record Prefixed(@JsonUnwrapped(prefix = "a_") Aliased inner) implements CborSerializable {}

  record PrefixedAlias(@JsonUnwrapped(prefix = "a_") FullAlias inner) implements CborSerializable {}

  record FullAlias(@JsonAlias("a_balance") long cents) {}

  @Test
  @DisplayName("under a prefix, only the alias that the error names opens the data")
  void aliasUnderPrefix() throws IOException {
    assertThatThrownBy(() -> read(OWN, Prefixed.class, "{'a_balance':42}"))
        .hasMessageContaining("@JsonAlias(\"a_balance\")");
    assertThat(read(OWN, PrefixedAlias.class, "{'a_balance':42}"))
        .isEqualTo(new PrefixedAlias(new FullAlias(42)));
  }

  static final class Extensible implements CborSerializable {
    @JsonUnwrapped Sparse sparse;
    final transient Map<String, Object> others = new TreeMap<>();

    @JsonAnySetter
    void put(String name, Object value) {
      others.put(name, value);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {OWN, JACKSON_CBOR})
  @DisplayName("with unwrapped objects, fields may be added, removed, aliased or ignored")
  void changedUnwrappedFields(int serializer) throws IOException {
    for (var stored :
        List.of(
            "{'id':1,'owner':'a','cents':2,'x_cents':300,'x_euros':3}",
            "{'id':1,'gone':1,'owner':'a','cents':2,'x_cents':300,'x_limit':4}")) {
      assertThat(read(serializer, Flat.class, stored))
          .hasFieldOrPropertyWithValue("extra.cents", 300L);
    }
    for (var stored :
        List.of(
            "{'balance':1,'a_id':2,'a_b_owner':'a','a_b_cents':3,'removed':4}",
            "{'cents':1,'gone':2}")) {
      assertThat(read(serializer, Flatter.class, stored))
          .hasFieldOrPropertyWithValue("aliased", new Aliased(1));
    }
    assertThat(read(serializer, Extensible.class, "{'other':'text'}"))
        .hasFieldOrPropertyWithValue("others", Map.of("other", "text"));
  }

  record OwnBinding(long cents) {}

  @Test
  @DisplayName("a class that the application binds to jackson-cbor is read as in Pekko")
  void ownBinding() throws IOException {
    for (var round = 0; round < 2; round++) {
      assertThat(read(JACKSON_CBOR, OwnBinding.class, "{'balance':42}"))
          .isEqualTo(new OwnBinding(0));
    }
  }

  @JsonTypeInfo(
      use = NAME,
      include = EXISTING_PROPERTY,
      property = "type",
      defaultImpl = Credit.class)
  sealed interface Entry {
    default String getType() {
      return getClass().getSimpleName();
    }
  }

  @JsonTypeName("Credit")
  record Credit(long cents) implements Entry {}

  @JsonTypeName("Debit")
  record Debit(long cents) implements Entry {}

  @JsonTypeName("Fee")
  record Fee(long cents, String reason) implements Entry {}

  record Booking(Entry entry) implements CborSerializable {}

  record MigratedBooking(Entry entry) implements CborSerializable {}

  public static final class AddTypeId extends JacksonMigration {
    @Override
    public int currentVersion() {
      return 2;
    }

    @Override
    public JsonNode transform(int version, JsonNode json) {
      ((ObjectNode) json.get("entry")).putIfAbsent("type", ((ObjectNode) json).textNode("Debit"));
      return json;
    }
  }

  @Test
  @DisplayName("a record's type id is written with the bytes of jackson-cbor, which 0.4.0 can read")
  void typeIdIsWritten() {
    var booking = new Booking(new Debit(5));
    var plain = serialization.serializerByIdentity().apply(JACKSON_CBOR);

    assertThat(serialization.serialize(booking).get()).isEqualTo(plain.toBinary(booking));
  }

  @Test
  @DisplayName("a record that 0.4.0 stored without its type id is deduced, or fails the read")
  void missingTypeId() throws IOException {
    assertThat(read(OWN, Booking.class, "{'entry':{'cents':5,'reason':'late'}}"))
        .isEqualTo(new Booking(new Fee(5, "late")));
    assertThatThrownBy(() -> read(OWN, Booking.class, "{'entry':{'cents':5}}"))
        .hasMessageContainingAll("\"type\"", "[Credit, Debit]", "JacksonMigration");
    assertThat(read(OWN, MigratedBooking.class, "{'entry':{'cents':5}}"))
        .isEqualTo(new MigratedBooking(new Debit(5)));
    assertThat(read(JACKSON_CBOR, Booking.class, "{'entry':{'cents':5}}"))
        .as("0.3.0 wrote every id, so this data is older than the subtypes")
        .isEqualTo(new Booking(new Credit(5)));
  }

  @JsonTypeInfo(
      use = NAME,
      include = EXISTING_PROPERTY,
      property = "type",
      defaultImpl = Card.class)
  sealed interface Payment {}

  record Card(long cents) implements Payment {
    public String getType() {
      return "StoredValuesTest$Card";
    }
  }

  record Cash(long cents) implements Payment {
    @JsonProperty
    public String getType() {
      return "StoredValuesTest$Cash";
    }
  }

  record Paid(Payment payment) implements CborSerializable {}

  @Test
  @DisplayName("a subtype whose getter is annotated was never stored without its type id")
  void annotatedTypeId() throws IOException {
    assertThat(read(OWN, Paid.class, "{'payment':{'cents':5}}")).isEqualTo(new Paid(new Card(5)));
  }

  @Test
  @DisplayName("a logged command and a snapshot without a type id are read as 0.4.0 applied them")
  void replayWithoutTypeId() throws IOException {
    var codec = new PekkoCommandCodec(serialization);
    var stored = payload(OWN, Booking.class, "{'entry':{'cents':5}}");
    var applied = new Booking(new Credit(5));

    assertThat(codec.decode(stored)).isEqualTo(applied);
    assertThat(
            SnapshotFormat.serialized(serialization)
                .read(new ByteArrayInputStream(stored.toArray())))
        .isEqualTo(applied);
    assertThatThrownBy(() -> codec.decodeRequest(stored)).hasMessageContaining("type id");
  }

  private Object read(int serializer, Class<?> type, String json) throws IOException {
    return Deserializer.of(serialization).read(cbor(json), serializer, type.getName());
  }

  /** Returns the stored form of a command, which is also that of a state machine's snapshot. */
  private static Bytes payload(int serializer, Class<?> type, String json) throws IOException {
    var bytes = new ByteArrayOutputStream();
    var out = new DataOutputStream(bytes);
    out.writeInt(serializer);
    out.writeUTF(type.getName());
    out.write(cbor(json));
    return Bytes.wrap(bytes.toByteArray());
  }

  private static byte[] cbor(String json) throws IOException {
    var tree = new ObjectMapper().readTree(json.replace('\'', '"'));
    return new ObjectMapper(new CBORFactory()).writeValueAsBytes(tree);
  }
}
