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
 * Decodes user-supplied text: UTF-8 with or without a byte-order mark, or UTF-16. Legacy code pages
 * cannot be distinguished, so they are rejected with the position of the first invalid byte.
 */
public final class TextInput {
  private static final char BYTE_ORDER_MARK = '\ufeff';

  private TextInput() {}

  /**
   * The text of a file, without a byte-order mark.
   *
   * @throws NotTextException if the encoding is invalid
   */
  public static String read(Path file) throws IOException {
    return decode(Files.readAllBytes(file));
  }

  /**
   * Decodes bytes, and removes a byte-order mark.
   *
   * @throws NotTextException if the encoding is invalid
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
    return !out.isEmpty() && out.charAt(0) == BYTE_ORDER_MARK
        ? out.subSequence(1, out.length()).toString()
        : out.toString();
  }

  /**
   * Detects the charset from the byte-order mark or, for UTF-16, from a zero byte in the first
   * character.
   */
  public static Charset charset(byte[] bytes) {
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

  /** Thrown for an invalid encoding. The message gives the position and the fix. */
  public static final class NotTextException extends IOException {
    private static final long serialVersionUID = 1L;

    private final String position;
    private final String problem;

    private NotTextException(String validPrefix, byte invalidByte, Charset charset) {
      this(
          1 + validPrefix.chars().filter(each -> each == '\n').count(),
          validPrefix.length() - validPrefix.lastIndexOf('\n'),
          "not valid "
              + charset.name()
              + " (byte 0x"
              + HexFormat.of().withUpperCase().toHexDigits(invalidByte)
              + "): save it as UTF-8");
    }

    private NotTextException(long line, long character, String problem) {
      super("line " + line + ", character " + character + " is " + problem);
      position = line + ":" + character;
      this.problem = problem;
    }

    /**
     * Formats the problem like a compiler error, with {@code LINE:CHARACTER} after the file name.
     */
    public String in(String file) {
      return file + ":" + position + ": " + problem;
    }
  }
}
