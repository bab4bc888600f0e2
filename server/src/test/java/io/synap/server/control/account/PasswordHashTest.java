package io.synap.server.control.account;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.control.account.CheapPasswordHashing.FullCost;
import java.security.SecureRandom;
import org.junit.jupiter.api.Test;

final class PasswordHashTest {
    /** From the tests of the reference implementation. */
    private static final String REFERENCE =
            "$argon2id$v=19$m=65536,t=2,p=1$c29tZXNhbHQ$CTFhFdXPJO1aFaMaO6Mm5c8y7cJHAph8ArZWb2GRPPc";

    @Test
    void verifiesArgon2ReferenceHash() {
        assertThat(PasswordHash.matches(REFERENCE, "password")).isTrue();
        assertThat(PasswordHash.matches(REFERENCE, "Password")).isFalse();
    }

    @Test
    @FullCost
    void eachHashUsesRandomSalt() {
        SecureRandom random = new SecureRandom();
        String hash = PasswordHash.of("päss", random);
        assertThat(hash).startsWith("$argon2id$v=19$m=7168,t=5,p=1$").isNotEqualTo(PasswordHash.of("päss", random));
        assertThat(PasswordHash.matches(hash, "päss")).isTrue();
        assertThat(PasswordHash.matches(PasswordHash.dummyHash(), "")).isFalse();
    }
}
