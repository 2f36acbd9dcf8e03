package io.pekkoraft.internal.core.raft.protocol;

import io.pekkoraft.internal.core.common.util.MessageBatcher.Batch;
import io.pekkoraft.protocol.ClientMessage.ReadRequest;
import io.pekkoraft.protocol.RaftMessage;

/**
 * Reads of clients in the peer's actor system. A read costs the peer less than a pass through its
 * mailbox, so reads that arrive together share one message.
 */
public record ReadBatch(Batch<ReadRequest<?>> reads) implements RaftMessage {}
