package io.synap.server.resp;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.EncodedOperation;

/** Commands on whole databases. Confined to one event loop. */
final class DatabaseCommands {
    private DatabaseCommands() {}

    /** @throws SynapException DB_OUT_OF_RANGE if no database has this number */
    static int number(int wanted) {
        if (wanted < 0 || wanted >= EncodedOperation.DATABASES) {
            throw new SynapException(ErrorCode.DB_OUT_OF_RANGE);
        }
        return wanted;
    }
}
