package com.example.values.configured;

import lombok.Value;

/** Compiled with the {@code lombok.config} of this directory. */
@Value
public class Point {
  int x;
  boolean isVisible;
}
