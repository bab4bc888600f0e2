package io.synap.protocol.command;

import java.util.List;

/** One field or several, in the declaration of a schema. Immutable. */
public sealed interface FieldSchemaPart permits Field, FieldSchema {
    List<Field> fields();
}
