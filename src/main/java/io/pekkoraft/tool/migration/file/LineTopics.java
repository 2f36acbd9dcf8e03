package io.pekkoraft.tool.migration.file;

import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.core.common.util.PersistenceIds;
import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.recovery.export.Origin;
import io.pekkoraft.internal.store.Feed.Kind;
import io.pekkoraft.internal.store.schema.Topic;
import io.pekkoraft.tool.migration.Fingerprint.Part;
import java.util.ArrayList;
import java.util.List;

/**
 * The topics whose feeds contain an event or a durable state, such as its entity type and its tags.
 *
 * @param all begins with that of the entity type
 */
record LineTopics(int slice, List<Topic> all) {
  /**
   * @param line the id and the tags, as they were exported or as they are now
   */
  static LineTopics of(Part part, Origin line) {
    var id = line.persistenceId();
    var namespace = Namespace.of(id);
    var type = namespace.qualify(PersistenceIds.typeOf(Namespace.local(id)));
    var isState = part == Part.STATE;
    var topics = new ArrayList<Topic>();
    topics.add(new Topic(isState ? Kind.STATES_BY_TYPE : Kind.EVENTS_BY_TYPE, type));
    for (var tag : line.tags()) {
      topics.add(
          new Topic(isState ? Kind.STATES_BY_TAG : Kind.EVENTS_BY_TAG, namespace.qualify(tag)));
    }
    if (!isState) {
      topics.add(new Topic(Kind.ALL_EVENTS, namespace.prefix()));
      topics.add(new Topic(Kind.IDS, namespace.prefix()));
      topics.add(new Topic(Kind.EVENTS_BY_ID, id));
    }
    return new LineTopics(Slices.sliceOf(id), topics);
  }

  Topic ofType() {
    return all.get(0);
  }

  boolean contains(Topic topic) {
    return all.contains(topic);
  }
}
