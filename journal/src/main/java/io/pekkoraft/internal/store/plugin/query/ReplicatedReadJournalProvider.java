package io.pekkoraft.internal.store.plugin.query;

import com.typesafe.config.Config;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.persistence.Persistence;
import org.apache.pekko.persistence.query.ReadJournalProvider;
import org.apache.pekko.persistence.query.scaladsl.ReadJournal;

/**
 * The entry point of the query plugin {@code pekko-raft.persistence.query}. It provides the read
 * journal of the event store for Pekko's Java and Scala APIs.
 */
public final class ReplicatedReadJournalProvider implements ReadJournalProvider {
  private final ScalaReadJournal forScala;

  public ReplicatedReadJournalProvider(ExtendedActorSystem system, Config section, String path) {
    forScala =
        new ScalaReadJournal(
            new ReplicatedReadJournal(system, section, path), Persistence.get(system));
  }

  @Override
  public RaftReadJournal javadslReadJournal() {
    return withNewerQuery(RaftReadJournal.class, forScala.journal(), "javadsl");
  }

  @Override
  public ReadJournal scaladslReadJournal() {
    return withNewerQuery(
        io.pekkoraft.persistence.scaladsl.RaftReadJournal.class, forScala, "scaladsl");
  }

  /**
   * Wraps the read journal in a proxy that also implements {@code
   * CurrentLastSequenceNumberByPersistenceIdQuery}, if that interface is available. Pekko added the
   * interface in version 1.2, so a class that implemented it directly could not be loaded with
   * earlier versions.
   */
  private static <T> T withNewerQuery(Class<T> api, T journal, String dsl) {
    Class<?> newer;
    try {
      newer =
          Class.forName(
              "org.apache.pekko.persistence.query."
                  + dsl
                  + ".CurrentLastSequenceNumberByPersistenceIdQuery");
    } catch (ClassNotFoundException olderPekko) {
      return journal;
    }
    return api.cast(
        Proxy.newProxyInstance(
            api.getClassLoader(),
            new Class<?>[] {api, newer},
            (proxy, method, arguments) -> {
              try {
                return method.getName().equals("equals")
                    ? proxy == arguments[0]
                    : method.invoke(journal, arguments);
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            }));
  }
}
