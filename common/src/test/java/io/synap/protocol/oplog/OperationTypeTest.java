package io.synap.protocol.oplog;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Field;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Guards the numbers of operation types, which are stored in logs and sent to members of earlier versions. */
final class OperationTypeTest {
    /** The types that no release knows. */
    private static final Set<Integer> FREE_TYPES = Set.of(78, 79);

    private static final Set<Byte> TYPES_OF_LEVEL_10 =
            Set.of(OperationType.QUEUE_ADOPT, OperationType.QUEUE_STORE_OUTCOME);

    private static Map<String, Byte> types() throws IllegalAccessException {
        Map<String, Byte> types = new TreeMap<>();
        for (Field field : OperationType.class.getFields()) {
            if (field.get(null) instanceof Byte type && !field.getName().endsWith("_FIRST")) {
                types.put(field.getName(), type);
            }
        }
        return types;
    }

    @Test
    void noTwoTypesShareANumber() throws IllegalAccessException {
        assertThat(types().values()).doesNotHaveDuplicates();
    }

    @Test
    void onlyATypeThatTheLowestLevelLacksNeedsALaterFeatureLevel() {
        for (byte type = OperationType.SET; type < OperationType.IMAGE_FIRST; type++) {
            assertThat(OperationType.featureLevel(type) > OperationType.FEATURE_LEVEL_MIN)
                    .as("type %d needs a later level", type)
                    .isEqualTo(FREE_TYPES.contains((int) type) || TYPES_OF_LEVEL_10.contains(type));
        }
    }

    @Test
    void everyOtherNumberOfAnOperationIsTaken() throws IllegalAccessException {
        Map<String, Byte> types = types();
        for (byte type = OperationType.SET; type < OperationType.IMAGE_FIRST; type++) {
            if (!FREE_TYPES.contains((int) type)) {
                assertThat(types).containsValue(type);
            }
        }
    }
}
