package io.synap.extension.redaction;

import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/** The field names that indicate secrets, shared by the server log and {@link TextRedactor}. Stateless. */
public final class SecretFieldNames {

    /** Matched anywhere in a name after its separators are removed. */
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

    /** Matched only as the last word of a name, because they also occur inside harmless words. */
    private static final List<String> SUFFIXES =
            List.of("pass", "pwd", "pw", "auth", "sig", "signature", "jwt", "otp", "cvv", "cvc");

    private static final Pattern LAST_WORD =
            Pattern.compile("(?:(?<![A-Za-z])(?i:" + String.join("|", SUFFIXES) + ")|[a-z](?:Pass|Pwd)|[A-Z]_KEY)$");

    private SecretFieldNames() {}

    /**
     * Whether the name indicates a secret. Ignores case and separators, and matches substrings as in
     * {@code DB_PASSWORD}.
     */
    public static boolean isSecret(String name) {
        String normalized =
                name.replace("-", "").replace("_", "").replace(".", "").toLowerCase(Locale.ROOT);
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
