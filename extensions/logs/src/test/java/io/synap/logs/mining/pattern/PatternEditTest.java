package io.synap.logs.mining.pattern;

import static io.synap.logs.mining.pattern.PatternRegistryFixture.NAMES;
import static io.synap.logs.mining.pattern.PatternRegistryFixture.NOW;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.logs.parse.ParsedLogEntry;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class PatternEditTest {
    private final PatternRegistryFixture fixture = new PatternRegistryFixture(1 << 22);

    private void assertRefused(PatternEdit edit, String reason) {
        var _ = fixture.commit();
        assertThatThrownBy(() -> fixture.edit(edit)).hasMessageContaining(reason);
        assertThat(fixture.registry.changedCount()).isZero();
    }

    @Test
    void ignoredPatternIsNotMergedWithSimilarPatterns() {
        String id = fixture.add("job ping has ended");
        fixture.edit(PatternEdit.update(id, "noise", true));
        fixture.restart();
        NAMES.forEach(name -> fixture.add("job " + name + " has ended"));
        assertThat(fixture.add("job ping has ended")).isEqualTo(id);
        assertThat(fixture.counts()).isEqualTo(Map.of("job ping has ended", 2L, "job <*> has ended", 16L));

        fixture.edit(PatternEdit.update(id, null, false));
        assertThat(fixture.details(id).path("name").asText()).isEqualTo("noise");
        assertThat(fixture.details(id).path("ignored").asBoolean()).isFalse();
    }

    @Test
    void undoingAMergeRestoresTheExactMessageCountOfEachPattern() {
        String started = fixture.add("service started after 3 s");
        String stopped = fixture.add("service stopped after 4 s");
        String killed = fixture.add("service was killed after 5 s");
        fixture.edit(PatternEdit.merge(List.of(stopped, started)));
        assertThat(fixture.counts()).containsEntry("service <*> after <*>", 2L);
        fixture.edit(PatternEdit.merge(List.of(started, killed)));
        fixture.restart();

        assertThat(fixture.registry.add("service was killed after 6 s", NOW, NOW, "warn", ""))
                .isEqualTo(new LogPatternRegistry.Mined(stopped, "service <*> after <*>"));
        assertThat(fixture.counts()).isEqualTo(Map.of("service <*> after <*>", 4L));
        JsonNode merged = fixture.details(killed);
        assertThat(merged.path("id").asText()).isEqualTo(stopped);
        assertThat(merged.at("/timeline/0/count").asInt()).isEqualTo(4);
        assertThat(merged.path("parts")).hasSize(3);
        assertThat(fixture.commit().currentAndFormerIds(started)).containsExactlyInAnyOrder(started, stopped, killed);
        assertRefused(PatternEdit.split(stopped, 1), "is merged");
        assertRefused(PatternEdit.merge(List.of(stopped, stopped, "p0000000000000000")), "no pattern has the id");

        fixture.edit(PatternEdit.undoMerge(killed));
        assertThat(fixture.counts()).hasSize(3).containsEntry("service was killed after <*>", 2L);
        assertThat(fixture.add("service was killed after 7 s")).isEqualTo(killed);
        assertRefused(PatternEdit.undoMerge(killed), "was not merged");
        assertRefused(PatternEdit.merge(List.of(killed, killed)), "the only one");
    }

    @Test
    void mergingTemplatesKeepsTheirSharedWordsOrTheFirstTemplateIfTheyShareNone() {
        String first = fixture.add("wrong password for ann, port 22");
        fixture.edit(PatternEdit.merge(
                List.of(first, fixture.add("repeated 5 times: wrong password for unknown user, port 2"))));
        assertThat(fixture.counts()).containsOnlyKeys("<*> wrong password for <*>, port <*>");
        fixture.edit(PatternEdit.merge(List.of(first, fixture.add("denied"))));
        assertThat(fixture.counts()).containsOnlyKeys("wrong password for ann, port <*>");
    }

    @Test
    void splittingAPatternRegroupsExistingMessagesOnlyAfterReprocessing() {
        List<String> messages = List.of("page 1 gave 200", "page 2 gave 500", "page 3 gave 200");
        String whole = fixture.add(messages.getFirst());
        assertRefused(PatternEdit.split(whole, 3), "has no variable 3; it has 2");
        fixture.edit(PatternEdit.split(whole, 2));
        assertRefused(PatternEdit.split(whole, 1), "is split at variable 2");
        String failed = fixture.add(messages.get(1));
        fixture.add(messages.get(2));
        fixture.edit(PatternEdit.update(failed, "failed", null));
        assertThat(fixture.counts())
                .isEqualTo(Map.of("page <*> gave <*>", 1L, "page <*> gave 200", 1L, "page <*> gave 500", 1L));

        fixture.registry.resetForRemining();
        fixture.restart();
        messages.forEach(fixture::add);
        assertThat(fixture.counts())
                .isEqualTo(Map.of("page <*> gave <*>", 0L, "page <*> gave 200", 2L, "page <*> gave 500", 1L));
        assertThat(fixture.details(failed).path("name").asText()).isEqualTo("failed");
        assertThat(fixture.details(failed).path("split_from").asText()).isEqualTo(whole);

        fixture.edit(PatternEdit.undoSplit(whole));
        assertThat(fixture.counts()).isEqualTo(Map.of("page <*> gave <*>", 3L));
        assertThat(fixture.details(failed).at("/variables/1/top"))
                .hasToString("[{\"value\":\"200\",\"count\":2},{\"value\":\"500\",\"count\":1}]");
        assertRefused(PatternEdit.undoSplit(whole), "is not split");
    }

    @Test
    void splittingAPatternByValueCreatesAtMost50Subpatterns() {
        String whole = fixture.add("page 0 gave 200");
        fixture.edit(PatternEdit.split(whole, 1));
        for (int page = 0; page < 60; page++) {
            fixture.add("page " + page + " gave 200");
            if (page == 30) {
                fixture.restart();
            }
        }
        assertThat(fixture.counts()).hasSize(51).containsEntry("page <*> gave <*>", 11L);

        fixture.edit(PatternEdit.split(fixture.add("page 7 gave 200"), 1));
        fixture.add("page 7 gave 404");
        assertThat(fixture.counts()).containsEntry("page 7 gave 404", 1L);
        assertRefused(PatternEdit.undoSplit(whole), "is split; undo that first");
    }

    @Test
    void patternIdStaysValidWhenLogsAreReprocessedWithoutTheMessageThatCreatedIt() {
        String id = fixture.add("user zoe has left");
        NAMES.forEach(name -> fixture.add("user " + name + " has left"));
        fixture.registry.resetForRemining();
        NAMES.forEach(
                name -> fixture.registry.add("app", id, ParsedLogEntry.unparsed("user " + name + " has left"), NOW));

        assertThat(fixture.details(id).path("count").asInt()).isEqualTo(16);
        fixture.edit(PatternEdit.update(id, "logout", null));
        assertThat(fixture.details(id).path("name").asText()).isEqualTo("logout");
    }

    @Test
    void editingAnotherLogPatternIsRejectedOnce400PatternsHaveUserEdits() {
        Random random = new Random(1);
        String last = "";
        for (int i = 0; i < PatternEditor.EDITED_MAX; i++) {
            last = fixture.add(PatternRegistryFixture.word(random));
            fixture.edit(PatternEdit.update(last, null, true));
        }
        String further = fixture.add("one more");
        assertRefused(PatternEdit.update(further, "name", null), "at most 400 patterns");
        fixture.edit(PatternEdit.update(last, null, false));
        fixture.edit(PatternEdit.update(further, "name", null));

        fixture.registry.resetForRemining();
        assertThat(fixture.counts()).hasSize(PatternEditor.EDITED_MAX).containsEntry("one more", 0L);
    }
}
