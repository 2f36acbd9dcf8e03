package io.pekkoraft.internal.plugin.query;

import com.typesafe.config.Config;
import io.pekkoraft.persistence.javadsl.RaftReadJournal;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.persistence.Persistence;
import org.apache.pekko.persistence.query.ReadJournalProvider;
import org.apache.pekko.persistence.query.scaladsl.ReadJournal;

/** The query plugin {@code pekko-raft.persistence.query}. */
public final class ReplicatedReadJournalProvider implements ReadJournalProvider {
  private final ScalaReadJournal forScala;

  public ReplicatedReadJournalProvider(ExtendedActorSystem system, Config section, String path) {
    forScala =
        new ScalaReadJournal(
            new ReplicatedReadJournal(system, section, path), Persistence.get(system));
  }

  @Override
  public RaftReadJournal javadslReadJournal() {
    return forScala.journal();
  }

  @Override
  public ReadJournal scaladslReadJournal() {
    return forScala;
  }
}
