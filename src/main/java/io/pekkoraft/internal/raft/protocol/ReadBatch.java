package io.pekkoraft.internal.raft.protocol;

import io.pekkoraft.ClientMessage.ReadRequest;
import io.pekkoraft.RaftMessage;
import io.pekkoraft.internal.common.util.MessageBatcher.Batch;

/**
 * Reads of clients in the peer's actor system. A read costs the peer less than a pass through its
 * mailbox, so reads that arrive together share one message.
 */
public record ReadBatch(Batch<ReadRequest<?>> reads) implements RaftMessage {}
