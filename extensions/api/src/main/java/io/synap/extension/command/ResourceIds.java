package io.synap.extension.command;

import io.synap.protocol.error.SynapException;
import java.util.regex.Pattern;

/** The syntax of the ids that users choose, such as those of projects, sources and schedules. Stateless. */
public final class ResourceIds {
    private static final Pattern ID = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,63}");

    private ResourceIds() {}

    public static boolean isId(String text) {
        return ID.matcher(text).matches();
    }

    /** @throws SynapException INVALID_ARGUMENT */
    public static String checkId(String kind, String id) {
        if (!isId(id)) {
            throw ExtensionRequest.invalid("the id of a " + kind
                    + " has 1 to 64 letters, digits and ._-, and starts with a letter or a digit");
        }
        return id;
    }
}
