package io.synap.replication.replica;

import io.synap.protocol.oplog.OperationType;
import java.io.IOException;

/** Another server runs a release that is too old to be a member, spare, replica or primary beside this one. */
public final class UnsupportedVersionException extends IOException {
    /** The feature level that every other server must understand. */
    public static final int LEVEL_MIN = OperationType.FEATURE_LEVEL_MIN;

    /** @param peer the other server, as the subject of the message */
    public UnsupportedVersionException(String peer) {
        super(peer + " runs a version of Synap before 1.2, which cannot work with versions after 1.2; upgrade all"
                + " servers to 1.2 first, or stop them all and upgrade them together");
    }
}
