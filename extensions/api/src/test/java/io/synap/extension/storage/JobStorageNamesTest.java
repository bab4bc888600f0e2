package io.synap.extension.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

final class JobStorageNamesTest {
    @Test
    void queueAndTypeFollowFromEachOther() {
        assertThat(JobStorageNames.queueOf("mail")).isEqualTo("{logs}:jobs:mail");
        assertThat(JobStorageNames.queueOf("{shop}mail")).isEqualTo("synap-jobs:{shop}mail");
        assertThat(JobStorageNames.typeOfQueue("{logs}:jobs:mail")).isEqualTo("mail");
        assertThat(JobStorageNames.typeOfQueue("synap-jobs:{shop}mail")).isEqualTo("{shop}mail");
        assertThat(List.of("synap-jobs:mail", "{logs}:jobs:{shop}mail", "{logs}:jobs:", "mail"))
                .allMatch(queue -> JobStorageNames.typeOfQueue(queue) == null);
    }

    @Test
    void typeIsAnIdentifierAfterAnOptionalHashTag() {
        assertThat(List.of("a", "a.b_c-1", "{s}a", "x".repeat(64))).allMatch(JobStorageNames::isType);
        assertThat(List.of("", ".a", "a:b", "{}a", "{s}", "{sa", "a{s}", "{s}{t}a", "ü", "x".repeat(65)))
                .noneMatch(JobStorageNames::isType);
    }

    @Test
    void idNamesItsTypeUnlessItIsThatOfATickWithoutAHashTag() {
        assertThat(JobStorageNames.typeOfId("mail:k")).isEqualTo("mail");
        assertThat(JobStorageNames.typeOfId(JobStorageNames.idOfTick("{s}mail", "digest", 0)))
                .isEqualTo("{s}mail");
        assertThat(JobStorageNames.typeOfId(JobStorageNames.idOfTick("mail", "digest", 0)))
                .isNull();
        assertThat(JobStorageNames.typeOfId("job-3f2b8c1e")).isNull();
    }

    @Test
    void onlyTheIdOfAMessageHasAMessageId() {
        assertThat(JobStorageNames.messageOfId("mail", JobStorageNames.idOfMessage("mail", 17)))
                .isEqualTo(17);
        assertThat(List.of("mail:17", "mail:message:", "mail:message:017", "mail:message:" + "9".repeat(19)))
                .allMatch(id -> JobStorageNames.messageOfId("mail", id) == 0);
    }
}
