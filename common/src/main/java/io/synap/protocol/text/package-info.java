/** Text from users: files in different encodings, sizes, durations, paths, mistyped words. */
@NullMarked
package io.synap.protocol.text;

import org.jspecify.annotations.NullMarked;
