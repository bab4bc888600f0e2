package io.synap.extension.redaction;

import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/** The one list of the names of fields that hold secrets, for the server's log and for {@link TextRedactor}. Stateless. */
public final class SecretFieldNames {

    /** Parts of names, without separators. */
    private static final List<String> SUBSTRINGS = List.of(
            "password",
            "token",
            "apikey",
            "secret",
            "authorization",
            "cookie",
            "passwd",
            "passphrase",
            "credential",
            "privatekey",
            "accesskey",
            "accountkey",
            "signingkey",
            "encryptionkey",
            "masterkey",
            "licensekey",
            "subscriptionkey",
            "clientkeydata",
            "requirepass",
            "masterauth",
            "jsessionid",
            "phpsessid");

    /** Words that are also parts of harmless ones, so they count only as the last word of a name. */
    private static final List<String> SUFFIXES =
            List.of("pass", "pwd", "pw", "auth", "sig", "signature", "jwt", "otp", "cvv", "cvc");

    private static final Pattern LAST_WORD =
            Pattern.compile("(?:(?<![A-Za-z])(?i:" + String.join("|", SUFFIXES) + ")|[a-z](?:Pass|Pwd)|[A-Z]_KEY)$");

    private SecretFieldNames() {}

    /** In any case, with any separators, and also as a part such as in {@code DB_PASSWORD}. */
    public static boolean isSecret(String name) {
        String normalized = name.replace("-", "").replace("_", "").replace(".", "").toLowerCase(Locale.ROOT);
        for (String part : SUBSTRINGS) {
            if (normalized.contains(part)) {
                return true;
            }
        }
        boolean canMatch = normalized.endsWith("key");
        for (String suffix : SUFFIXES) {
            canMatch |= normalized.endsWith(suffix);
        }
        return canMatch && LAST_WORD.matcher(name).find();
    }
}
