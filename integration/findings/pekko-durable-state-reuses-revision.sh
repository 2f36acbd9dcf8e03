#!/usr/bin/env bash
# Apache Pekko Persistence Typed 1.7.0: a DurableStateBehavior passes the same revision to its store twice, if a command is stashed behind a deletion.
#
# Expected: persist, delete, persist use the revisions 1, 2, 3, whenever the commands arrive.
# Seen: if the commands were stashed, as during the recovery, the second persist reuses the revision of the deletion. A store that keeps a tombstone
# can't tell this from a second writer. With recurse-when-unstashing-read-only-commands = true, the revisions are right.
#
# Output seen (Java 17):
#   recurse-when-unstashing-read-only-commands = false: [upsert 1, delete 2, upsert 2]
#   recurse-when-unstashing-read-only-commands = true: [upsert 1, delete 2, upsert 3]
# Exits with 1 when this output changes.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

cat > pom.xml <<'POM'
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>finding</groupId>
  <artifactId>finding</artifactId>
  <version>1</version>
  <dependencies>
    <dependency>
      <groupId>org.apache.pekko</groupId>
      <artifactId>pekko-persistence-typed_2.13</artifactId>
      <version>1.7.0</version>
    </dependency>
  </dependencies>
</project>
POM

cat > Revisions.java <<'JAVA'
import com.typesafe.config.ConfigFactory;
import java.util.List;
import java.util.concurrent.*;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.*;
import org.apache.pekko.persistence.state.DurableStateStoreProvider;
import org.apache.pekko.persistence.state.scaladsl.*;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.state.scaladsl.*;
import scala.concurrent.Future;
import scala.concurrent.Promise;

/** A store that accepts and records every call. */
public class Revisions implements DurableStateStoreProvider, DurableStateUpdateStore<Object> {
  private static final BlockingQueue<String> CALLS = new LinkedBlockingQueue<>();
  private static volatile Promise<GetObjectResult<Object>> recovery;

  public DurableStateStore<Object> scaladslDurableStateStore() { return this; }
  public org.apache.pekko.persistence.state.javadsl.DurableStateStore<Object> javadslDurableStateStore() { return null; }
  public Future<GetObjectResult<Object>> getObject(String id) { return recovery.future(); }
  public Future<Done> upsertObject(String id, long revision, Object value, String tag) { return note("upsert " + revision); }
  public Future<Done> deleteObject(String id, long revision) { return note("delete " + revision); }
  @Deprecated public Future<Done> deleteObject(String id) { return note("delete"); }

  private static Future<Done> note(String call) {
    CALLS.add(call);
    return Future.successful(Done.done());
  }

  private static String lastCall(boolean recurse) throws Exception {
    var setting = "recurse-when-unstashing-read-only-commands = " + recurse;
    var config = ConfigFactory.parseString("store.class = Revisions, pekko.persistence.state.plugin = store, pekko.persistence.typed." + setting);
    recovery = Promise.apply();
    var behavior = DurableStateBehavior.<String, String>apply(
        PersistenceId.ofUniqueId("a"), "", (state, command) -> command.equals("delete") ? Effect.<String>delete() : Effect.persist(command));
    @SuppressWarnings("unchecked")
    var system = ActorSystem.create((Behavior<String>) behavior, "revisions", ConfigFactory.load(config));
    List.of("one", "delete", "two").forEach(system::tell);
    recovery.success(new GetObjectResult<>(scala.Option.empty(), 0));
    var calls = List.of(CALLS.take(), CALLS.take(), CALLS.take());
    System.out.println(setting + ": " + calls);
    return calls.get(2);
  }

  public static void main(String[] args) throws Exception {
    Runtime.getRuntime().halt(lastCall(false).equals("upsert 2") & lastCall(true).equals("upsert 3") ? 0 : 1);
  }
}
JAVA

mvn -q -B -ntp dependency:build-classpath -Dmdep.outputFile=classpath
javac -cp "$(cat classpath)" Revisions.java
timeout 120 java -cp "$(cat classpath):." Revisions
