package io.synap.server.transport.resp.key;

import io.synap.protocol.command.KeySpec;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.resp.RespArguments;
import io.synap.protocol.resp.RespText;
import java.util.ArrayList;
import java.util.List;

/** Finds the keys among the arguments of a command, and checks database numbers. Stateless. */
public final class RespKeyArguments {
    private RespKeyArguments() {}

    /**
     * Which arguments are keys; none if their number is not valid.
     *
     * @param name the argument that is the name of the command
     */
    public static List<Integer> keys(KeySpec keys, RespArguments arguments, int name) {
        List<Integer> found = new ArrayList<>();
        var _ = foldKeys(keys, arguments, name, 0, (result, _, key) -> {
            found.add(key);
            return result;
        });
        return found;
    }

    /** Combines the result for the keys before with one more key. */
    public interface KeyFolder {
        long add(long result, RespArguments arguments, int key);
    }

    /** Goes through the same arguments as {@link #keys}, and allocates nothing. */
    public static long foldKeys(KeySpec keys, RespArguments arguments, int name, long initial, KeyFolder folder) {
        int count = arguments.count();
        int first = name + keys.first();
        int last = Math.min(count - 1, keys.last() < 0 ? count + keys.last() : name + keys.last());
        if (keys.isByKeyword()) {
            int keyword = name + 1;
            while (keyword < count && !arguments.is(keyword, keys.keyword())) {
                // The names of a group and its consumer can be any word.
                keyword += arguments.is(keyword, "GROUP") ? 3 : 1;
            }
            first = keyword + 1;
            last = keyword + (count - first) / 2;
        }
        int counter = name + keys.countAt();
        long counted = 0;
        if (counter > name && counter < count) {
            long address = arguments.address(counter);
            int length = arguments.length(counter);
            counted = RespText.isLong(address, length) ? RespText.toLong(address, length) : 0;
            if (counted < 1 || counted > (count - counter - 1) / keys.countedStep()) {
                return initial;
            }
        }
        long result = initial;
        for (int i = first; first > name && i <= last; i += Math.max(1, keys.step())) {
            result = folder.add(result, arguments, i);
        }
        for (int i = 0; i < counted; i++) {
            result = folder.add(result, arguments, counter + 1 + i * keys.countedStep());
        }
        int destination = keys.optionsAt() > 0 ? destination(arguments, name + keys.optionsAt()) : 0;
        return destination > 0 ? folder.add(result, arguments, destination) : result;
    }

    /** The last destination counts; 0 for none. */
    private static int destination(RespArguments arguments, int from) {
        int destination = 0;
        for (int i = from; i + 1 < arguments.count(); i++) {
            if (arguments.is(i, "STORE") || arguments.is(i, "STOREDIST")) {
                destination = ++i;
            } else if (arguments.is(i, "BY") || arguments.is(i, "GET")) {
                // A pattern can be any word.
                i++;
            }
        }
        return destination;
    }

    /** @throws SynapException DB_OUT_OF_RANGE if no database has this number */
    public static int database(int wanted) {
        if (wanted < 0 || wanted >= EncodedOperation.DATABASES) {
            throw new SynapException(ErrorCode.DB_OUT_OF_RANGE);
        }
        return wanted;
    }
}
