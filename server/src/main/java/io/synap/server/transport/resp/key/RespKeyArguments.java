package io.synap.server.transport.resp.key;

import io.synap.protocol.command.KeySpec;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.resp.RespArguments;
import io.synap.protocol.resp.RespText;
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
        var _ = foldKeys(keys, arguments, nameIndex, 0, (result, _, key) -> {
            keyIndexes.add(key);
            return result;
        });
        return keyIndexes;
    }

    /** Combines the accumulated result with the key at one argument index. */
    public interface KeyFolder {
        long add(long result, RespArguments arguments, int key);
    }

    /**
     * Folds over the same arguments that {@link #keys} returns, without allocation. Keys can be at fixed positions
     * (MSET), after a keyword (XREAD's STREAMS), after a numkeys argument (EVAL), or after a STORE option (SORT).
     */
    public static long foldKeys(KeySpec keys, RespArguments arguments, int nameIndex, long initial, KeyFolder folder) {
        int count = arguments.count();
        int first = nameIndex + keys.first();
        int last = Math.min(count - 1, keys.last() < 0 ? count + keys.last() : nameIndex + keys.last());
        if (keys.keysFollowKeyword()) {
            int keyword = nameIndex + 1;
            while (keyword < count && !arguments.is(keyword, keys.keyword())) {
                // Skips the two names after GROUP, because either could equal the keyword.
                keyword += arguments.is(keyword, "GROUP") ? 3 : 1;
            }
            first = keyword + 1;
            // The first half of the remaining arguments are keys, and the second half are their stream IDs.
            last = keyword + (count - first) / 2;
        }
        int keyCountIndex = nameIndex + keys.countAt();
        long keyCount = 0;
        if (keyCountIndex > nameIndex && keyCountIndex < count) {
            long address = arguments.address(keyCountIndex);
            int length = arguments.length(keyCountIndex);
            keyCount = RespText.isLong(address, length) ? RespText.toLong(address, length) : 0;
            if (keyCount < 1 || keyCount > (count - keyCountIndex - 1) / keys.countedStep()) {
                return initial;
            }
        }
        long result = initial;
        for (int i = first; first > nameIndex && i <= last; i += Math.max(1, keys.step())) {
            result = folder.add(result, arguments, i);
        }
        for (int i = 0; i < keyCount; i++) {
            result = folder.add(result, arguments, keyCountIndex + 1 + i * keys.countedStep());
        }
        int destination = keys.optionsAt() > 0 ? destination(arguments, nameIndex + keys.optionsAt()) : 0;
        return destination > 0 ? folder.add(result, arguments, destination) : result;
    }

    /** Returns the index of the last STORE or STOREDIST destination; 0 for none. */
    private static int destination(RespArguments arguments, int from) {
        int destination = 0;
        for (int i = from; i + 1 < arguments.count(); i++) {
            if (arguments.is(i, "STORE") || arguments.is(i, "STOREDIST")) {
                destination = ++i;
            } else if (arguments.is(i, "BY") || arguments.is(i, "GET")) {
                // Skips the option's pattern, because it could be the word STORE.
                i++;
            }
        }
        return destination;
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
