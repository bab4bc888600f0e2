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
    private final PatternRegistryFixture shelf = new PatternRegistryFixture(1 << 22);

    private void assertRefused(PatternEdit edit, String reason) {
        var _ = shelf.commit();
        assertThatThrownBy(() -> shelf.edit(edit)).hasMessageContaining(reason);
        assertThat(shelf.registry.changedCount()).isZero();
    }

    @Test
    void anIgnoredPatternDoesNotSwallowOthers() {
        String id = shelf.add("job ping has ended");
        shelf.edit(PatternEdit.update(id, "noise", true));
        shelf.restart();
        NAMES.forEach(name -> shelf.add("job " + name + " has ended"));
        assertThat(shelf.add("job ping has ended")).isEqualTo(id);
        assertThat(shelf.counts()).isEqualTo(Map.of("job ping has ended", 2L, "job <*> has ended", 16L));

        shelf.edit(PatternEdit.update(id, null, false));
        assertThat(shelf.details(id).path("name").asText()).isEqualTo("noise");
        assertThat(shelf.details(id).path("ignored").asBoolean()).isFalse();
    }

    @Test
    void aMergeCountsLaterMessagesAndIsUndoneExactly() {
        String started = shelf.add("service started after 3 s");
        String stopped = shelf.add("service stopped after 4 s");
        String killed = shelf.add("service was killed after 5 s");
        shelf.edit(PatternEdit.merge(List.of(stopped, started)));
        assertThat(shelf.counts()).containsEntry("service <*> after <*>", 2L);
        shelf.edit(PatternEdit.merge(List.of(started, killed)));
        shelf.restart();

        assertThat(shelf.registry.add("service was killed after 6 s", NOW, NOW, "warn", ""))
                .isEqualTo(new LogPatternRegistry.Mined(stopped, "service <*> after <*>"));
        assertThat(shelf.counts()).isEqualTo(Map.of("service <*> after <*>", 4L));
        JsonNode merged = shelf.details(killed);
        assertThat(merged.path("id").asText()).isEqualTo(stopped);
        assertThat(merged.at("/timeline/0/count").asInt()).isEqualTo(4);
        assertThat(merged.path("parts")).hasSize(3);
        assertThat(shelf.commit().ids(started)).containsExactlyInAnyOrder(started, stopped, killed);
        assertRefused(PatternEdit.split(stopped, 1), "is merged");
        assertRefused(PatternEdit.merge(List.of(stopped, stopped, "p0000000000000000")), "no pattern has the id");

        shelf.edit(PatternEdit.undoMerge(killed));
        assertThat(shelf.counts()).hasSize(3).containsEntry("service was killed after <*>", 2L);
        assertThat(shelf.add("service was killed after 7 s")).isEqualTo(killed);
        assertRefused(PatternEdit.undoMerge(killed), "was not merged");
        assertRefused(PatternEdit.merge(List.of(killed, killed)), "the only one");
    }

    @Test
    void aMergedTemplateHasTheCommonWordsOrIsTheFirstOne() {
        String first = shelf.add("wrong password for ann, port 22");
        shelf.edit(PatternEdit.merge(
                List.of(first, shelf.add("repeated 5 times: wrong password for unknown user, port 2"))));
        assertThat(shelf.counts()).containsOnlyKeys("<*> wrong password for <*>, port <*>");
        shelf.edit(PatternEdit.merge(List.of(first, shelf.add("denied"))));
        assertThat(shelf.counts()).containsOnlyKeys("wrong password for ann, port <*>");
    }

    @Test
    void aSplitAppliesToLaterMessagesAndAfterAResetToAll() {
        List<String> messages = List.of("page 1 gave 200", "page 2 gave 500", "page 3 gave 200");
        String whole = shelf.add(messages.getFirst());
        assertRefused(PatternEdit.split(whole, 3), "has no variable 3; it has 2");
        shelf.edit(PatternEdit.split(whole, 2));
        assertRefused(PatternEdit.split(whole, 1), "is split at variable 2");
        String failed = shelf.add(messages.get(1));
        shelf.add(messages.get(2));
        shelf.edit(PatternEdit.update(failed, "failed", null));
        assertThat(shelf.counts())
                .isEqualTo(Map.of("page <*> gave <*>", 1L, "page <*> gave 200", 1L, "page <*> gave 500", 1L));

        shelf.registry.reset();
        shelf.restart();
        messages.forEach(shelf::add);
        assertThat(shelf.counts())
                .isEqualTo(Map.of("page <*> gave <*>", 0L, "page <*> gave 200", 2L, "page <*> gave 500", 1L));
        assertThat(shelf.details(failed).path("name").asText()).isEqualTo("failed");
        assertThat(shelf.details(failed).path("split_from").asText()).isEqualTo(whole);

        shelf.edit(PatternEdit.undoSplit(whole));
        assertThat(shelf.counts()).isEqualTo(Map.of("page <*> gave <*>", 3L));
        assertThat(shelf.details(failed).at("/variables/1/top"))
                .hasToString("[{\"value\":\"200\",\"count\":2},{\"value\":\"500\",\"count\":1}]");
        assertRefused(PatternEdit.undoSplit(whole), "is not split");
    }

    @Test
    void aSplitMakesABoundedNumberOfPatternsWhichCanBeSplit() {
        String whole = shelf.add("page 0 gave 200");
        shelf.edit(PatternEdit.split(whole, 1));
        for (int page = 0; page < 60; page++) {
            shelf.add("page " + page + " gave 200");
            if (page == 30) {
                shelf.restart();
            }
        }
        assertThat(shelf.counts()).hasSize(51).containsEntry("page <*> gave <*>", 11L);

        shelf.edit(PatternEdit.split(shelf.add("page 7 gave 200"), 1));
        shelf.add("page 7 gave 404");
        assertThat(shelf.counts()).containsEntry("page 7 gave 404", 1L);
        assertRefused(PatternEdit.undoSplit(whole), "is split; undo that first");
    }

    @Test
    void theIdInARecordLeadsToItsPatternAfterTheFirstMessageIsGone() {
        String id = shelf.add("user zoe has left");
        NAMES.forEach(name -> shelf.add("user " + name + " has left"));
        shelf.registry.reset();
        NAMES.forEach(name -> shelf.registry.add(id, ParsedLogEntry.unparsed("user " + name + " has left"), NOW));

        assertThat(shelf.details(id).path("count").asInt()).isEqualTo(16);
        shelf.edit(PatternEdit.update(id, "logout", null));
        assertThat(shelf.details(id).path("name").asText()).isEqualTo("logout");
    }

    @Test
    void theNumberOfEditedPatternsIsLimited() {
        Random random = new Random(1);
        String last = "";
        for (int i = 0; i < PatternEditor.EDITED_MAX; i++) {
            last = shelf.add(PatternRegistryFixture.word(random));
            shelf.edit(PatternEdit.update(last, null, true));
        }
        String further = shelf.add("one more");
        assertRefused(PatternEdit.update(further, "name", null), "at most 400 patterns");
        shelf.edit(PatternEdit.update(last, null, false));
        shelf.edit(PatternEdit.update(further, "name", null));

        shelf.registry.reset();
        assertThat(shelf.counts()).hasSize(PatternEditor.EDITED_MAX).containsEntry("one more", 0L);
    }
}
