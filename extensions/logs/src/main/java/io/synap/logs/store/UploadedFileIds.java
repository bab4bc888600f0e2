package io.synap.logs.store;

import java.util.HexFormat;
import java.util.UUID;
import java.util.regex.Pattern;

/** The source ids of uploaded files. Thread-safe. */
public final class UploadedFileIds {
    private static final String PREFIX = "file-";
    private static final Pattern ID = Pattern.compile(PREFIX + "[0-9a-f]{16}");

    private UploadedFileIds() {}

    public static String random() {
        return of(UUID.randomUUID().getLeastSignificantBits());
    }

    public static String of(long number) {
        return PREFIX + HexFormat.of().toHexDigits(number);
    }

    /** Whether this source is an uploaded file. */
    public static boolean matches(String source) {
        return ID.matcher(source).matches();
    }
}
