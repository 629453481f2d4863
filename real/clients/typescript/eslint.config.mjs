import typescript from "typescript-eslint";

export default typescript.config({ ignores: ["src/gen"] }, typescript.configs.strictTypeChecked, {
  languageOptions: { parserOptions: { project: true } },
  rules: {
    eqeqeq: "error",
    "max-len": ["error", 120],
    "@typescript-eslint/no-confusing-void-expression": ["error", { ignoreArrowShorthand: true }],
    "@typescript-eslint/restrict-template-expressions": ["error", { allowNumber: true }],
  },
});
