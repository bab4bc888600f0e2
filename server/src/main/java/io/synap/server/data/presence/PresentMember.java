package io.synap.server.data.presence;

import io.synap.protocol.oplog.Bytes;

/**
 * A member of a room at one moment.
 *
 * @param info the member's JSON; empty for none
 * @param connections number of connections; 0 during the grace time
 * @param sinceMillis when the member joined, milliseconds since 1970
 */
public record PresentMember(String id, Bytes info, int connections, long sinceMillis) {}
