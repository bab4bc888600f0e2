package io.synap.server.shards;

import java.io.IOException;

/** A group refuses something for a reason that does not end by itself, so there is no use in asking again. */
public final class RefusedException extends IOException {

    public RefusedException(String reason) {
        super(reason);
    }
}
