"""The search `viewers`: one person has one view, and what is withheld is withheld everywhere."""
