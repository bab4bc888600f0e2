package io.synap.server.core.value;

import io.synap.protocol.command.Field;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.EncodedOperation;

/** The argument that selects a database for one request, as SELECT does for a connection. Stateless. */
public final class DatabaseParameter {
    public static final Field FIELD =
            Field.integer("database", "The database; 0 by default.").range(0, EncodedOperation.DATABASES - 1);

    private DatabaseParameter() {}

    /** @throws SynapException DB_OUT_OF_RANGE if no database has this number */
    public static int of(RequestParameters arguments) {
        long database = arguments.integer(FIELD, 0);
        if (!FIELD.isInRange(database)) {
            throw new SynapException(ErrorCode.DB_OUT_OF_RANGE);
        }
        return (int) database;
    }
}
