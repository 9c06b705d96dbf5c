package io.raftoral.workflow.base;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;

/**
 * Text as people and their programs save it: UTF-8 with or without a byte-order mark, or UTF-16,
 * which Windows calls Unicode. Whatever else there is was saved in a legacy code page, which cannot
 * be told from another, and is refused with its place.
 */
public final class TextInput {
  private static final char MARK = '\ufeff';

  private TextInput() {}

  /**
   * The text of a file, without a byte-order mark.
   *
   * @throws NotTextException if it is no text
   */
  public static String read(Path file) throws IOException {
    return decode(Files.readAllBytes(file));
  }

  /**
   * The text that bytes stand for, without a byte-order mark.
   *
   * @throws NotTextException if it is no text
   */
  public static String decode(byte[] bytes) throws NotTextException {
    Charset charset = charset(bytes);
    CharsetDecoder decoder =
        charset
            .newDecoder()
            .onMalformedInput(CodingErrorAction.REPORT)
            .onUnmappableCharacter(CodingErrorAction.REPORT);
    ByteBuffer in = ByteBuffer.wrap(bytes);
    CharBuffer out = CharBuffer.allocate(bytes.length + 1);
    CoderResult result = decoder.decode(in, out, true);
    out.flip();
    if (result.isError()) {
      throw new NotTextException(out.toString(), bytes[in.position()], charset);
    }
    return !out.isEmpty() && out.charAt(0) == MARK
        ? out.subSequence(1, out.length()).toString()
        : out.toString();
  }

  /** By the mark; without one a zero beside the first character gives UTF-16 away. */
  private static Charset charset(byte[] bytes) {
    if (bytes.length < 2) {
      return StandardCharsets.UTF_8;
    }
    int first = bytes[0] & 0xff;
    int second = bytes[1] & 0xff;
    if (first == 0xfe && second == 0xff || first == 0 && second != 0) {
      return StandardCharsets.UTF_16BE;
    }
    return first == 0xff && second == 0xfe || first != 0 && second == 0
        ? StandardCharsets.UTF_16LE
        : StandardCharsets.UTF_8;
  }

  /** Bytes that are no text. The message says where, and what to do. */
  public static final class NotTextException extends IOException {
    private static final long serialVersionUID = 1L;

    private final String place;
    private final String problem;

    private NotTextException(String before, byte wrong, Charset charset) {
      this(
          1 + before.chars().filter(each -> each == '\n').count(),
          before.length() - before.lastIndexOf('\n'),
          "not valid "
              + charset.name()
              + " (byte 0x"
              + HexFormat.of().withUpperCase().toHexDigits(wrong)
              + "): save it as UTF-8");
    }

    private NotTextException(long line, long character, String problem) {
      super("line " + line + ", character " + character + " is " + problem);
      place = line + ":" + character;
      this.problem = problem;
    }

    /** The problem as compilers tell it, with {@code LINE:CHARACTER} after the file's name. */
    public String in(String file) {
      return file + ":" + place + ": " + problem;
    }
  }
}
