package io.pekkoraft.internal.core.common.values;

import com.fasterxml.jackson.databind.module.SimpleModule;
import io.pekkoraft.admin.RaftStatus;

/**
 * A Jackson module that deserializes each public status interface of a peer as the record that
 * implements it.
 */
public final class ValueModule extends SimpleModule {
  public ValueModule() {
    addAbstractTypeMapping(RaftStatus.class, RaftStatusValue.class);
    addAbstractTypeMapping(RaftStatus.FollowerStatus.class, RaftStatusValue.FollowerValue.class);
  }
}
