package io.synap.server.transport.resp.key;

import io.synap.protocol.command.KeySpec;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.resp.RespArguments;
import java.util.ArrayList;
import java.util.List;

/** Finds the keys among the arguments of a command, and checks database numbers. Stateless. */
public final class RespKeyArguments {
    private RespKeyArguments() {}

    /**
     * Returns the indexes of the arguments that are keys; empty if the command's key count is invalid.
     *
     * @param nameIndex the index of the argument that is the command name
     */
    public static List<Integer> keys(KeySpec keys, RespArguments arguments, int nameIndex) {
        List<Integer> keyIndexes = new ArrayList<>();
        var _ = keys.fold(arguments, nameIndex, 0, (result, _, key) -> {
            keyIndexes.add(key);
            return result;
        });
        return keyIndexes;
    }

    /**
     * Validates and returns a database number.
     *
     * @throws SynapException DB_OUT_OF_RANGE if no database has this number
     */
    public static int database(int number) {
        if (number < 0 || number >= EncodedOperation.DATABASES) {
            throw new SynapException(ErrorCode.DB_OUT_OF_RANGE);
        }
        return number;
    }
}
