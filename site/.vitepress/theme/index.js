import DefaultTheme from 'vitepress/theme-without-fonts';
import { MermaidDiagram } from './diagram.js';
import './style.css';

/** @type {import('vitepress').Theme} */
export default {
  extends: DefaultTheme,
  enhanceApp({ app }) {
    app.component('MermaidDiagram', MermaidDiagram);
  },
};
