package io.raftoral.console.web;

import io.raftoral.console.web.Problem.ProblemException;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Splits paths and queries before decoding them, because IDs may contain any character. */
public final class Uris {
  private Uris() {}

  /** The segments of a path, decoded. */
  static List<String> segments(String path) {
    List<String> segments = new ArrayList<>();
    for (String segment : path.substring(1).split("/", -1)) {
      segments.add(decode(segment.replace("+", "%2B")));
    }
    return segments;
  }

  /** The parameters of a query by name, decoded. */
  static Map<String, List<String>> parameters(String query) {
    Map<String, List<String>> parameters = new LinkedHashMap<>();
    for (String pair : query.split("&", -1)) {
      if (!pair.isEmpty()) {
        int equals = pair.indexOf('=');
        String name = decode(equals < 0 ? pair : pair.substring(0, equals));
        if (equals < 0 && name.equals("dryRun")) {
          // As an empty value it would count as absent, and the action would be executed.
          throw ProblemException.badRequest("dryRun has no value; use dryRun=true or dryRun=false");
        }
        parameters
            .computeIfAbsent(name, _ -> new ArrayList<>())
            .add(equals < 0 ? "" : decode(pair.substring(equals + 1)));
      }
    }
    return parameters;
  }

  /** Decodes in two steps, because a replaced byte would make the text another workflow's ID. */
  private static String decode(String text) {
    try {
      String bytes = URLDecoder.decode(text, StandardCharsets.ISO_8859_1);
      return StandardCharsets.UTF_8
          .newDecoder()
          .decode(StandardCharsets.ISO_8859_1.newEncoder().encode(CharBuffer.wrap(bytes)))
          .toString();
    } catch (IllegalArgumentException e) {
      throw ProblemException.badRequest(
          "the URL has a % that is not followed by two hexadecimal digits; write %25");
    } catch (CharacterCodingException e) {
      throw ProblemException.badRequest("the percent-encoded bytes of the URL are not valid UTF-8");
    }
  }

  /** Encodes a path segment. */
  public static String segment(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
  }
}
