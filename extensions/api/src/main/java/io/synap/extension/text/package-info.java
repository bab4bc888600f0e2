/** JSON, HTML, hashes, regular expressions and truncation, shared by the server and its extensions. */
@NullMarked
package io.synap.extension.text;

import org.jspecify.annotations.NullMarked;
