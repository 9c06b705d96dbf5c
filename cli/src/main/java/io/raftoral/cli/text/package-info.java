/** Terminal output: tables, colours and progress. Independent of workflows. */
@NullMarked
package io.raftoral.cli.text;

import org.jspecify.annotations.NullMarked;
